#!/bin/sh
# The application of ../applications.py with kcat. Without -E, kcat ends when its only broker restarts.
case $1 in
  produce) exec kcat -b "$2" -P -t "$3" -K '\t' ;;
  consume) exec kcat -b "$2" -u -E -X auto.offset.reset=earliest -G "$4" "$3" ;;
esac
