/** This process's part in an upgrade. */

/** Read early, because the kernel reports another path once the file has been replaced. */
export const installedExecutable = process.execPath

export { isOnTrial, supervisorVariable } from '../../../../framework/release.ts'

/** The reason with which a candidate ends if it must not replace the installed release. */
export class TrialRefused extends Error {}

/** Makes `skein start` report this reason for a refusal, instead of running a node. */
export const refusalVariable = 'SKEIN_UPGRADE_REFUSAL'

/** Leaves out `--join`, because a member needs no token and the token's file may have been deleted. */
export function startArguments(given: string[] = process.argv.slice(2)): string[] {
  // An executable with a packed token starts without arguments, but a candidate has no token.
  if (given.length === 0) return ['start']
  return given.filter((word, index) => !/^--join(=|$)/.test(word) && given[index - 1] !== '--join')
}

/** The reason with which a node ends in order to start again in the same process. */
export class RestartRequested extends Error {
  override readonly name = 'RestartRequested'
  override readonly message = 'the node stopped for an upgrade or a repair, which continues at its next start'
}

/** Keeps the pid, so it works with and without a service manager. */
export function restart(): never {
  return process.execve!(installedExecutable, [installedExecutable, ...startArguments()], process.env)
}
