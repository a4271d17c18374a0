import type { TokenOptions } from '../../../mesh/identity/token-service.ts'

const anySiteWarning =
  'anybody with a copy of this token can join any site, and get the Secrets of its bound namespaces: add --site to limit it to one site'

/** A mistyped site is not refused, because it looks like a site whose first node has yet to join. */
export function edgeTokenWarning(
  { site, uses }: Pick<TokenOptions, 'site' | 'uses'>,
  nodes?: readonly { site?: string | undefined }[],
): string | undefined {
  if (site === undefined) return uses > 1 ? anySiteWarning : undefined
  if (nodes === undefined || nodes.some((node) => node.site === site)) return undefined
  return `the site ${site} has no nodes yet: if it is not a new site, check its name with skein site list`
}
