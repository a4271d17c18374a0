import { imageObstacle } from '../../feature/volumes/image/host-support.ts'
import { degraded, ok, type RequirementResult } from './result.ts'

export async function checkVolumes(): Promise<RequirementResult[]> {
  const obstacle = await imageObstacle()
  if (obstacle) return [degraded('volumes', obstacle, 'this node holds no volumes of the classes copied and mirrored')]
  return [ok('volumes', 'btrfs and loop devices')]
}
