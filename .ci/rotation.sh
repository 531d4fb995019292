# The stage that runs a part of the tier Full with every commit, so that none of its tests waits for a release.
# shellcheck disable=SC2154 # runner.sh sets $results and $stage.

assembly_of() { echo "tests/$1/bin/Release/net11.0/$1.dll"; }

# Prints the methods of the tier Full, sorted. A method's name begins with that of its project.
list_full_tier() {
  local list=$results/$stage/methods.txt project assemblies=()
  for project in $(git grep -l 'Tier\.Full' -- 'tests/*.Tests/*.cs' | cut -d / -f 2 | sort -u); do
    assemblies+=("$(assembly_of "$project")")
  done
  dotnet vstest "${assemblies[@]}" --Parallel --ListFullyQualifiedTests "--ListTestsTargetPath:$list" \
    '--TestCaseFilter:Tier=Full&Tier!=Quick' >&2 && LC_ALL=C sort -u "$list"
}

# The commit chooses the first method, so a repeated run begins with the same ones. The clock ends the stage, so a slow machine runs fewer.
# After slow stages it also ends sooner, because the whole run must stay under 35 minutes.
rotate_through_full_tier() {
  local methods next status=0 left=$((31 * 60 - SECONDS)) end
  end=$((SECONDS + ${AKKAKV_ROTATION_SECONDS:-$((left > 270 ? 270 : left < 60 ? 60 : left))}))
  mapfile -t methods < <(list_full_tier)
  [ "${#methods[@]}" -gt 0 ] || { echo "The tier Full has no test."; return 1; }
  next=$(($(number_of_commit) % ${#methods[@]}))
  while [ "$SECONDS" -lt "$end" ]; do
    echo "Method $((next + 1)) of ${#methods[@]}: ${methods[next]}"
    dotnet test "$(assembly_of "${methods[next]%%.Tests.*}.Tests")" --filter "FullyQualifiedName=${methods[next]}" \
      --logger trx --results-directory "$results/$stage" || status=1
    next=$(((next + 1) % ${#methods[@]}))
  done
  [ "$(count_tests total)" -gt 0 ] || { echo "No test ran."; return 1; }
  return "$status"
}
