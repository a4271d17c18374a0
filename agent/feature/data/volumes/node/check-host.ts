import type { Role } from '../../../../../mesh/link/links.ts'
import { degraded, ok } from '../../../../framework/command/check-result.ts'
import type { RequirementResult } from '../../../../framework/feature.ts'
import { imageObstacle } from '../image/host-support.ts'
import { mirrorObstacle } from '../mirror/host.ts'

export async function checkHost(role: Role): Promise<RequirementResult[]> {
  if (role === 'edge') return [ok('volumes', 'an edge node holds no volumes of the classes copied and mirrored')]
  const obstacle = await imageObstacle()
  if (obstacle) return [degraded('volumes', obstacle, 'this node holds no volumes of the classes copied and mirrored')]
  // Many kernels lack DRBD, and most clusters do not need it.
  const noMirrors = await mirrorObstacle()
  return [ok('volumes', noMirrors ? `class copied, but not mirrored: ${noMirrors}` : 'classes copied and mirrored')]
}
