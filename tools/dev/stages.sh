# Runs the stages of .ci/run, gives failed tests a second run and writes the summary. In Bash, since
# a fresh Debian has no Python. `source` this file after lib.sh, then call begin_stages, stage for
# each stage (in a lane, for stages that run beside others), await_lanes, rerun_failed_tests and
# summarize.
#
# A test is a line of a stage's output: a target in Bazel's summary, or `PASS name` or `FAIL name`
# as tests/interop/harness.py prints them. A stage without such lines counts as one test.
# `FAIL (name)` is a failure outside any test.
# shellcheck shell=bash

readonly target_line='//[^ ]+ +(\(cached\) )?'
readonly passed_line="^(PASS |${target_line}PASSED)"
readonly failed_line="^(FAIL |${target_line}(FAILED|TIMEOUT|FLAKY|NO STATUS|INCOMPLETE|REMOTE FAILURE))"
readonly exit_bazel_tests_failed=3 exit_timed_out=124

stages=() lanes=() unsteady=()
declare -A kind_of command_of exit_code_of start_of seconds_of passed_in failures_in

# begin_stages SECONDS: the time after which every command is stopped.
begin_stages() {
  set +e  # A failed stage must not end the run.
  last_second=$1
  logs=$(mktemp -d) || exit
  trap 'stop_stages; rm -rf "$logs"' EXIT
}

stop_lanes() { jobs -pr | xargs -r kill; }

# A stage has its own session, which an interrupt of this shell does not reach.
stop_stages() {
  local file
  stop_lanes
  for file in "$logs"/*.pid; do [ ! -e "$file" ] || kill "$(cat "$file")" 2>/dev/null; done
}

# stage KIND NAME COMMAND...: runs the command and counts its tests. KIND says how failures run again:
#   once     not at all
#   bazel    each failed target, as COMMAND TARGET
#   script   each failed case, as GYRE_CASE=name COMMAND, if the script offers that for all of them;
#            otherwise the whole COMMAND
stage() {
  local kind=$1 name=$2 log=$logs/$2.log start=$SECONDS; shift 2
  [[ $kind =~ ^(once|bazel|script)$ ]] || die "stage $name has the kind '$kind': write once, bazel or script"
  [ ! -e "$log" ] || die "two stages are named $name: rename one"
  stages+=("$name")
  kind_of[$name]=$kind command_of[$name]=${*@Q}
  run_logged "$name" "$log" "$@"
  exit_code_of[$name]=$?
  start_of[$name]=$start seconds_of[$name]=$((SECONDS - start))
  passed_in[$name]=$(grep -acE "$passed_line" "$log")
  failures_in[$name]=$(grep -aE "$failed_line" "$log")
  if [ "${exit_code_of[$name]}" != 0 ] && [ -z "${failures_in[$name]}" ]; then
    failures_in[$name]="FAIL ($name): ended with exit code ${exit_code_of[$name]}"
  elif ! grep -aqE "$passed_line|$failed_line|^SKIP " "$log"; then
    passed_in[$name]=1
  fi
}

# start_lane FUNCTION: runs the function's stages in the background. await_lanes prints their output
# and counts their tests. A lane may start further lanes, and ends after them.
start_lane() {
  [ ! -e "$logs/$1.output" ] || die "the lane $1 starts twice: give each lane a function of its own"
  touch "$logs/$1.output"
  lanes+=("$1")
  run_lane "$1" >"$logs/$1.output" 2>&1 &
}

run_lane() {
  stages=() lanes=()
  trap stop_lanes EXIT
  "$1"
  await_lanes
  print_results >"$logs/$1.results"
}

# A lane is a subshell, so its results reach this shell as assignments.
print_results() {
  local name table value
  for name in "${stages[@]}"; do
    printf 'stages+=(%q)\n' "$name"
    for table in kind_of command_of exit_code_of start_of seconds_of passed_in failures_in; do
      value="${table}[$name]"
      printf '%s=%q\n' "$value" "${!value}"
    done
  done
}

await_lanes() {
  local lane
  wait
  for lane in "${lanes[@]}"; do
    cat "$logs/$lane.output"
    # shellcheck source=/dev/null
    if [ -e "$logs/$lane.results" ]; then source "$logs/$lane.results"; else stage once "$lane-died" false; fi
  done
  lanes=()
}

# run_logged TITLE LOG COMMAND...: runs the command within the time that is left.
run_logged() {
  local title=$1 log=$2 code; shift 2
  printf '\n######## %s: %s\n' "$title" "$*"
  if [ "$(type -t "$1")" = file ]; then  # timeout cannot run a function.
    # Linux shares the cores among sessions, and each of Bazel's actions has its own session.
    # shellcheck disable=SC2016  # The inner shell expands these words.
    set -- setsid -w sh -c 'echo $$ >"$0"; exec "$@"' "$log.pid" \
      timeout --kill-after=20 "$((last_second > SECONDS ? last_second - SECONDS : 1))" "$@"
  fi
  "$@" 2>&1 | tee "$log"
  code=${PIPESTATUS[0]}
  rm -f "$log.pid"
  if [ "$code" = $exit_timed_out ]; then
    printf '\nFAIL (%s): still busy after %d minutes of CI\n' "$title" $((last_second / 60)) | tee -a "$log"
  fi
  return "$code"
}

# test_names PATTERN [LOG]: the tests of the result lines that match, sorted.
test_names() { grep -aE "$@" | sed -nE 's,^(PASS|FAIL) ([^ :(]+).*,\2,p; s,^(//[^ ]+).*,\1,p' | sort -u; }

# gtest_names RESULT LOG: the GoogleTest cases that have the result, sorted.
gtest_names() { sed -nE "s/^\[ +$1 +\] ([^ ,]+\.[^ ,]+).*/\1/p" "$2" | sort -u; }

# passes_again STAGE TESTS COMMAND...: succeeds if the command reports every one of TESTS (sorted
# lines) as passed. Exit code 0 is not enough: a run that skips the test ends with 0, too.
passes_again() {
  local name=$1 tests=$2 log=$logs/again; shift 2
  run_logged "$name, once more" "$log" "$@" &&
    grep -aqE "$passed_line" "$log" &&
    ! grep -aqE "$failed_line|^\[ +PASSED +\] 0 tests" "$log" &&
    [ -z "$(comm -23 <(echo "$tests") <(test_names "$passed_line" "$log"))" ] &&
    [ -z "$(comm -12 <(gtest_names FAILED "$logs/$name.log") <(gtest_names SKIPPED "$log"))" ]
}

# rerun_test STAGE TEST COMMAND...: a test that passes moves from the failures to the unsteady tests.
rerun_test() {
  local name=$1 test=$2 line remaining=()
  passes_again "$@" || return
  while read -r line; do
    if [ "$(test_names "$failed_line" <<<"$line")" = "$test" ]; then
      unsteady+=("$name: $line")
      passed_in[$name]=$((${passed_in[$name]} + 1))
    else
      remaining+=("$line")
    fi
  done <<<"${failures_in[$name]}"
  failures_in[$name]=$(printf '%s\n' "${remaining[@]}")
}

# rerun_targets STAGE COMMAND...
rerun_targets() {
  local name=$1 target; shift
  for target in $(test_names "^$target_line" <<<"${failures_in[$name]}"); do
    rerun_test "$name" "$target" "$@" --nocache_test_results --test_output=all "$target"
  done
}

# rerun_script STAGE COMMAND...
rerun_script() {
  local name=$1 line test offered; shift
  mapfile -t offered < <(sed -n 's/^to run alone: GYRE_CASE=//p' "$logs/$name.log")
  if [ ${#offered[@]} = "$(failure_count "$name")" ]; then
    for test in "${offered[@]}"; do rerun_test "$name" "$test" env GYRE_CASE="$test" "$@"; done
  elif passes_again "$name" "$(test_names "$failed_line" "$logs/$name.log")" "$@"; then
    while read -r line; do unsteady+=("$name: $line"); done <<<"${failures_in[$name]}"
    passed_in[$name]=$(grep -acE "$passed_line" "$logs/again")
    failures_in[$name]=
  fi
}

rerun_failed_tests() {
  local name words=()
  for name in "${stages[@]}"; do
    [ -n "${failures_in[$name]}" ] || continue
    # A race seldom shows twice, so a second run would hide the finding.
    if grep -aqE 'a sanitizer reported: |^SUMMARY: \w+Sanitizer' "$logs/$name.log"; then continue; fi
    eval "words=(${command_of[$name]})"
    case ${kind_of[$name]}:${exit_code_of[$name]} in
      *:"$EXIT_BUILD_FAILED" | *:"$exit_timed_out") ;;
      bazel:"$exit_bazel_tests_failed") rerun_targets "$name" "${words[@]}" ;;
      script:*) rerun_script "$name" "${words[@]}" ;;
    esac
  done
}

failure_count() { grep -ac . <<<"${failures_in[$1]}"; }

print_slowest_tests() {
  local name
  printf '\n######## the slowest tests\n'
  for name in "${stages[@]}"; do
    sed -nE -e "s,^(PASS|FAIL) ([^ :]+).* \(([0-9.]+) s\)$,\3 $name \2,p" \
      -e "s,^(//[^ ]+) .* in ([0-9.]+)s$,\2 $name \1,p" "$logs/$name.log"
  done | LC_ALL=C sort -rn | awk 'NR <= 10 { printf "%7s s  %-14s %s\n", $1, $2, $3 }'
}

print_failures() {
  local name
  printf '\n######## what failed\n'
  for name in "${stages[@]}"; do
    [ -n "${failures_in[$name]}" ] || continue
    echo "-- $name:"
    grep -aqE "$failed_line" "$logs/$name.log" || tail -n 20 "$logs/$name.log"
    echo "${failures_in[$name]}"
  done
}

# Succeeds if no failure is left.
summarize() {
  local name count passed=0 failed=0
  print_slowest_tests
  printf '\n######## summary, %d s\n' "$SECONDS"
  for name in "${stages[@]}"; do
    count=$(failure_count "$name")
    printf '%-14s %4d passed %4d failed %6d s, from second %d\n' "$name" "${passed_in[$name]}" "$count" \
      "${seconds_of[$name]}" "${start_of[$name]}"
    passed=$((passed + ${passed_in[$name]})) failed=$((failed + count))
  done
  if [ ${#unsteady[@]} != 0 ]; then printf '\nunsteady:\n'; printf '  %s\n' "${unsteady[@]}"; fi
  if [ $failed != 0 ]; then print_failures; fi
  echo "$passed passed, $failed failed"
  [ $failed = 0 ]
}
