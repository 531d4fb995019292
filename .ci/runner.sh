# Runs stages through the caller's run_stage, and reports their times, failures and counts. The results of a stage stay in
# artifacts/ci/STAGE until it runs again.
set -u -o pipefail
results=$PWD/artifacts/ci
trap 'jobs -pr | xargs -r kill' EXIT

# Runs a command whose lines that start with PASSED, FAILED or SKIPPED each count as a test.
run_checks() { "$@" | tee -a "$results/$stage/checks.log"; }

# Arguments: a tier, and solutions or projects, each perhaps with options. Two of these run at a time.
run_tests() {
  printf '%s\n' "${@:2}" |
    xargs -P 2 -L 1 dotnet test -c Release --no-build "-p:TestTier=$1" --logger trx --results-directory "$results/$stage" || return
  [ "$(count_tests executed)" -gt 0 ] || { echo "No test ran."; return 1; }
}

test_results() { find "$results/$stage" -name '*.trx' -exec cat {} +; }
count_tests() { test_results | grep -oP "<Counters[^>]* $1=\"\\K\\d+" | awk '{n += $1} END {print n + 0}'; }
count_checks() { grep -c "^$1" "$results/$stage/checks.log"; }
count_failures() { echo $(($(count_tests failed) + $(count_checks FAILED))); }

print_failures() {
  test_results | awk '
    /<UnitTestResult / {
      isFailed = /outcome="Failed"/
      if (isFailed && match($0, /testName="[^"]*"/)) print "FAILED " substr($0, RSTART + 9, RLENGTH - 9)
    }
    isFailed && /<Message>/ {lines = 12}
    lines > 0 {print "    " substr($0, 1, 300); lines = /<\/Message>/ ? 0 : lines - 1}'
  grep '^FAILED' "$results/$stage/checks.log"
}

print_time() { printf '%-13s %3d:%02d\n' "$1" $(($2 / 60)) $(($2 % 60)); }

# The output of a failed test can be far from the end of a long log, so the report repeats the failures.
report() {
  local stage passed=0 failed=0 skipped=0
  echo "== summary"
  for stage; do cat "$results/$stage/time"; done
  print_time total "$SECONDS"
  for stage; do
    print_failures
    passed=$((passed + $(count_tests passed) + $(count_checks PASSED)))
    failed=$((failed + $(count_failures)))
    skipped=$((skipped + $(count_tests total) - $(count_tests executed) + $(count_checks SKIPPED)))
  done
  printf '%d passed, %d failed' "$passed" "$failed"
  if [ "$skipped" -gt 0 ]; then echo ", $skipped skipped"; else echo; fi
  [ "$failed" -eq 0 ]
}

run_stages() {
  local stage began status finished=()
  for stage; do
    echo "== $stage"
    rm -rf "${results:?}/$stage"
    mkdir -p "$results/$stage" && touch "$results/$stage/checks.log" || return
    began=$SECONDS
    run_stage "$stage"
    status=$?
    # A test host that crashes fails the run, even when every counted test passed.
    [ "$status" -eq 0 ] || [ "$(count_failures)" -gt 0 ] || run_checks echo "FAILED the stage $stage, with exit code $status"
    print_time "$stage" $((SECONDS - began)) | tee "$results/$stage/time"
    finished+=("$stage")
    [ "$status" -eq 0 ] || [ "$stage" != build ] || break
  done
  report "${finished[@]}"
}
