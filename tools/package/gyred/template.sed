# Makes gyred@.service from gyred.service, so that the limits and the hardening are written once.
s/^Description=.*/& (%i)/
/^# An old process ends/,/^Restart=/c\
# An instance that was taken over, or could not take over, must not claim the clients again.\
Restart=on-abnormal\
# gyred.service would restart after the takeover.\
ExecStartPost=-+systemctl stop gyred.service
# A boot starts gyred.service, whichever instance served last.
/^\[Install\]/,$d
