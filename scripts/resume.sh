# shellcheck shell=bash
# shellcheck disable=SC2154 # the stage_* variables belong to stages.sh
# Makes the stages of stages.sh resumable; source it after that file. The result of each stage that passed is saved in
# the directory $stage_results, together with $stage_sources, which identifies the code that was tested.
: "${stage_results:?}" "${stage_sources:?}"
mkdir -p "$stage_results"

# resumable_stage NAME PERCENT COMMAND…: like `stage`, but reports the saved result if the stage has already passed with
# the same sources. If $STAGES is set, a stage that it does not list is not run.
resumable_stage() {
    local name=$1 saved=$stage_results/$1 sources='' seconds passed
    if [ -s "$saved" ]; then read -r sources seconds passed <"$saved"; fi
    if [ "$sources" = "$stage_sources" ]; then
        printf '\n== %s: passed in an earlier run\n' "$name"
        stage_names+=("$name") stage_seconds+=("$seconds") stage_passed+=("$passed") stage_failed+=(0) stage_skipped+=(0)
        return
    fi
    if [ -n "${STAGES:-}" ] && [[ " $STAGES " != *" $name "* ]]; then return; fi
    rm -f "$saved"
    stage "$@" || return
    if [ "${stage_failed[-1]}" -eq 0 ] && [ "${stage_skipped[-1]}" -eq 0 ]; then
        echo "$stage_sources ${stage_seconds[-1]} ${stage_passed[-1]}" >"$saved"
    fi
}
