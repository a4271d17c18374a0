import type { TokenOptions } from '../../../mesh/identity/token-service.ts'

const anySiteWarning =
  'a node with this token needs your confirmation to join a site with protected namespaces, and cannot replace a node there: add --site to limit the token to one site'

/** A mistyped site is not refused, because it looks like a site whose first node has yet to join. */
export function edgeTokenWarning(
  { site }: Pick<TokenOptions, 'site'>,
  nodes?: readonly { site?: string | undefined }[],
): string | undefined {
  if (site === undefined) return anySiteWarning
  if (nodes === undefined || nodes.some((node) => node.site === site)) return undefined
  return `the site ${site} has no nodes yet: if it is not a new site, check its name with skein site list`
}
