/** How strictly a build follows the lock file. These are environment variables, so that child processes inherit them. */

/** The archive of `--inputs FILE`, which scripts/toolchain.sh has unpacked. A build from it downloads nothing. */
export const savedInputs = (): string | undefined => process.env.SKEIN_SAVED_INPUTS || undefined

export function beExact(): void {
  process.env.SKEIN_EXACT = 'yes'
}

/** An exact build fails instead of taking the successor of a locked version. */
export const isExact = (): boolean => Boolean(process.env.SKEIN_EXACT) || savedInputs() !== undefined
