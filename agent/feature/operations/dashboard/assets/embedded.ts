/** The page's files by their names, compressed by gzip. In the executable the build puts its own in this module's place. */
export async function pageFiles(): Promise<Record<string, Blob>> {
  const { bundleDashboard } = await import('./bundle.ts')
  return bundleDashboard()
}
