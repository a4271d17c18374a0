import { imageObstacle } from '../../feature/data/volumes/image/host-support.ts'
import { mirrorObstacle } from '../../feature/data/volumes/mirror/host.ts'
import { degraded, ok, type RequirementResult } from './result.ts'

export async function checkVolumes(): Promise<RequirementResult[]> {
  const obstacle = await imageObstacle()
  if (obstacle) return [degraded('volumes', obstacle, 'this node holds no volumes of the classes copied and mirrored')]
  // Many kernels lack DRBD, and most clusters do not need it.
  const noMirrors = await mirrorObstacle()
  return [ok('volumes', noMirrors ? `class copied, but not mirrored: ${noMirrors}` : 'classes copied and mirrored')]
}
