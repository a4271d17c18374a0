/** How the paths of Ingresses are matched. */
import type { HTTPIngressPath, Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { nginx } from '../model/annotation-reader.ts'
import { checkedPath } from '../model/checks.ts'
import { anyHost } from '../model/hosts.ts'
import { everyPath, type PathMatch } from '../model/model.ts'
import type { Sources } from '../model/sources.ts'

export const hostKey = ({ metadata }: Ingress, host: string | undefined): string =>
  `${metadata!.namespace} ${host || anyHost}`

/** ingress-nginx skips a `rewrite-target` that equals the path. */
export const isOwnTarget = ({ metadata }: Ingress, path = '/'): boolean =>
  metadata?.annotations?.[`${nginx}rewrite-target`]?.trim() === path

/**
 * The `hostKey` of each host whose paths are all case-insensitive regular expressions. In ingress-nginx one Ingress turns
 * that on for the whole host. Otherwise `/ADMIN` would miss another Ingress's `/admin`, and its access rules.
 */
export function patternHosts(ingresses: readonly Ingress[]): Set<string> {
  const keys = ingresses.flatMap((ingress) => {
    const text = (name: string) => ingress.metadata?.annotations?.[nginx + name]?.trim() ?? ''
    const asks = ({ path }: HTTPIngressPath) =>
      /^(true|t|1)$/i.test(text('use-regex')) || (text('rewrite-target') && !isOwnTarget(ingress, path))
    return (ingress.spec?.rules ?? [])
      .filter(({ http }) => http?.paths.some(asks))
      .map(({ host }) => hostKey(ingress, host))
  })
  return new Set(keys)
}

export function pathMatch({ path, pathType }: HTTPIngressPath, isPattern: boolean, sources: Sources): PathMatch {
  const value = checkedPath(path || '/')
  const { length } = value
  if (isPattern && value !== '/') return { kind: 'pattern', value: sources.pattern(value, 'begin'), length }
  if (pathType === 'Exact') return { kind: 'exact', value, length }
  if (value === '/') return everyPath
  if (pathType !== 'Prefix') return { kind: 'begin', value, length }
  return { kind: 'prefix', value: value.replace(/\/$/, ''), length }
}
