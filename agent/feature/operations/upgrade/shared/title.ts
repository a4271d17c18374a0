import type { NodeReport, Progress } from './kind.ts'

/** In `status.message`, so that kubectl shows the direction too. */
export const rollbackPrefix = 'rolling back: '

interface Rollout extends Partial<Progress> {
  version?: string
  isRollback?: boolean
  nodes: Partial<Pick<NodeReport, 'phase' | 'version' | 'message'>>[]
}

/** Each node returns to its own previous executable, whose version it reports when it runs it. */
export function titleOf({ version, isRollback, phase, nodes }: Rollout): string {
  if (!isRollback) return `Upgrade to ${version}`
  const earlier = new Set(nodes.flatMap((node) => (node.phase === 'Done' && !node.message && node.version) || []))
  const goal = earlier.size > 0 ? ` to ${[...earlier].join(' and ')}` : ''
  return `${phase === 'Progressing' ? 'Rolling back' : 'Rollback'}${goal} from ${version}`
}
