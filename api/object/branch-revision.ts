/** Whether a resourceVersion is from a site's branch. Those start at 2^52, and cannot be compared with the ones of main. */
export function isBranchRevision(resourceVersion: string | number | undefined): boolean {
  const revision = Number(resourceVersion)
  return revision >= 2 ** 52 && Number.isSafeInteger(revision)
}
