/** One site's part of the cluster. Pure. */
import type { MeshLink } from './protocol.ts'
import type { Rollout } from './workload.ts'

/** Sorts shop-2 before shop-10. */
export const byName: (a: string, b: string) => number = new Intl.Collator('en', { numeric: true }).compare

/** The links with exactly one end in the site. */
export function uplinksOf(links: readonly MeshLink[], nodes: readonly string[]): MeshLink[] {
  return links.filter(({ from, to }) => nodes.includes(from) !== nodes.includes(to))
}

/** Takes the columns of a pod's table row. */
export function isPodReady({ Status, Ready = '' }: Record<string, string>): boolean {
  const [ready, all] = Ready.split('/')
  return Status === 'Running' && ready === all
}

/** Judges a workload only by its pods in the site, so that another site's outage does not show here. */
export function rolloutInSite(whole: Rollout, pods: readonly Record<string, string>[]): Rollout {
  if (!['ready', 'short', 'down', 'rolling', 'stuck'].includes(whole.state)) return whole
  const [ready, wanted] = [pods.filter(isPodReady).length, pods.length]
  const state = ready === wanted ? 'ready' : whole.state === 'rolling' ? 'rolling' : ready === 0 ? 'down' : 'short'
  return { ...whole, state, ready, wanted }
}
