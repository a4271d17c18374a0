import type { Node } from '../../../api/schema/generated/types/core-v1.ts'

/** What a node tells the others of its proxy, as JSON in an annotation of its Node object. */
export interface ProxyState {
  /** Where it answers. */
  ports: number[]
  /** Where it should and cannot, with who has the port. */
  taken: { port: number; by: string }[]
  /** Only written. Without it, release 0.6.0 warns that the proxy is outdated. */
  readsIngressRoutes?: true
}

export const stateAnnotation = 'skein.local/proxy'

/** Empty for a node that serves nothing. */
export function proxyStateOf({ metadata }: Node): ProxyState {
  try {
    const { ports, taken, readsIngressRoutes } = JSON.parse(
      metadata?.annotations?.[stateAnnotation] ?? '{}',
    ) as Partial<ProxyState>
    return {
      ports: ports?.filter(Number.isInteger) ?? [],
      taken: taken?.filter(({ port }) => port > 0) ?? [],
      readsIngressRoutes,
    }
  } catch {
    // Somebody else has written there: the node puts it right.
    return { ports: [], taken: [] }
  }
}

export const runsProxy = (node: Node | undefined): boolean =>
  node?.metadata?.labels?.['skein.local/ingress'] !== 'false'
