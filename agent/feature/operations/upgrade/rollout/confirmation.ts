import { knownFeatureLevel } from '../../../../../mesh/log/codec/feature-level.ts'
import type { LevelGate, Obstacle } from '../../../../cluster/level-gate.ts'

interface Needs {
  cluster: { levels: Pick<LevelGate, 'raise'> }
  migrateObjects(): void
}

/** Raises the cluster to this release's level, after which the previous release cannot return. Returns the nodes that prevent it. */
export async function confirmLevel({ cluster, migrateObjects }: Needs): Promise<Obstacle[]> {
  const obstacles = await cluster.levels.raise(knownFeatureLevel)
  if (obstacles.length === 0) migrateObjects()
  return obstacles
}
