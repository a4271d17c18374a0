import type { VolumeMode } from '../../../../../../api/object/volume-kind.ts'
import { grantScenes } from './grant-scenes.ts'
import { races } from './races.ts'
import { randomHistory, randomSwitch } from './random-history.ts'
import { historyOf, resultsOf, type Scene } from './scene.ts'
import type { History } from './simulation.ts'
import { situations } from './situations.ts'

/** By `NAME/MODE`. */
export const scenes = new Map(
  Object.entries<Scene>({ ...situations, ...races, ...grantScenes }).flatMap(([name, scene]) =>
    Object.keys(resultsOf(scene)).map((mode): [string, History] => [
      `${name}/${mode}`,
      historyOf(scene, mode as VolumeMode),
    ]),
  ),
)

export const histories = new Map<string, History>([
  ...scenes,
  ['random', randomHistory],
  ['random-grants', { ...randomHistory, lease: 'grants' }],
  ['random-switch', randomSwitch],
])
