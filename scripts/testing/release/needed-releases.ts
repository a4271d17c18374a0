/**
 * The releases whose executables these sources ask for with `releaseExecutable`. An argument that is not a string literal
 * may be any release. `versions` is in the order of release.
 */
export function neededReleases(sources: readonly string[], versions: readonly string[]): string[] {
  const calls = sources.flatMap((source) => [...source.matchAll(/(?<!function )\breleaseExecutable\(([^)]*)\)/g)])
  const asked = calls.map(([, argument]) => argument || `'${versions.at(-1)}'`)
  if (asked.some((argument) => !argument.startsWith("'"))) return [...versions]
  return versions.filter((version) => asked.includes(`'${version}'`))
}
