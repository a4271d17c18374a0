import type { Credentials } from '../../../worker/image/credentials.ts'
import { type Endpoint, type HostConfig, parseEndpoint, type Registries, registryName } from './parse-registries.ts'
import type { Rewrite } from './rewrite.ts'

export interface PlannedEndpoint extends Endpoint, HostConfig {
  rewrites: readonly Rewrite[]
  /** The registry itself, which the file does not list as an endpoint. */
  isImplicit: boolean
}

/**
 * The endpoints for the images of one registry, in the order in which they are tried. A plan with a `fault` must not be used. Pure.
 * A registry that only the pod names does not get the login under `*`.
 */
export function planPull({ mirrors, configs }: Registries, host: string, usesOnlyMirrors: boolean): PlannedEndpoint[] {
  const own = parseEndpoint(host)!
  const mirror = mirrors.get(registryName(host)) ?? mirrors.get('*')
  const { endpoints = [], rewrites = [], fault } = mirror ?? {}
  if (fault) return [{ ...own, rewrites, isImplicit: true, fault }]
  const fallsBack = !(mirror && usesOnlyMirrors) && !endpoints.some(({ url }) => url === own.url)
  return [...endpoints, ...(fallsBack ? [own] : [])].map((endpoint) => {
    const name = registryName(endpoint.host)
    const named = configs.get(name) ?? configs.get(name.replace(/:443$/, ''))
    const isListed =
      mirrors.has(name) ||
      [...mirrors.values()].some((one) => one.endpoints?.some(({ host }) => host === endpoint.host))
    return {
      ...endpoint,
      ...(named ?? configs.get('*')),
      ...(!named && !isListed && { credentials: undefined }),
      rewrites: endpoint.url === own.url ? [] : rewrites,
      isImplicit: endpoint === own,
    }
  })
}

/** CRI takes one login for each attempt. With `serverAddress`, containerd sends it to no other endpoint. */
export function credentialsOf(plan: readonly PlannedEndpoint[]): Credentials[] {
  const byHost = new Map(plan.map(({ host, credentials }) => [host, credentials]))
  return [...byHost].flatMap(([host, credentials]) =>
    credentials ? { ...credentials, serverAddress: `https://${host}` } : [],
  )
}
