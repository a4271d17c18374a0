import type { VolumeMode } from '../../../../../../api/object/volume-kind.ts'
import { randomHistory, randomMirror, randomStandIn, randomSwitch } from './random-history.ts'
import { historyOf, resultsOf, type Scene } from './scene.ts'
import { arpScenes } from './scenes/arp-scenes.ts'
import { externalVolumeScenes } from './scenes/external-volumes.ts'
import { fencedWorkloads } from './scenes/fenced-workloads.ts'
import { grantScenes } from './scenes/grant-scenes.ts'
import { largeSiteScenes, randomLargeSite } from './scenes/large-site.ts'
import { mirrorFaults } from './scenes/mirror-faults.ts'
import { mirrorLife } from './scenes/mirror-life.ts'
import { stopRaces } from './scenes/planned-stops.ts'
import { races } from './scenes/races.ts'
import { situations } from './scenes/situations.ts'
import type { History } from './simulation.ts'

/** By `NAME/MODE`. */
export const scenes = new Map(
  Object.entries<Scene>({
    ...situations,
    ...races,
    ...stopRaces,
    ...grantScenes,
    ...fencedWorkloads,
    ...externalVolumeScenes,
    ...arpScenes,
    ...largeSiteScenes,
  }).flatMap(([name, scene]) =>
    Object.keys(resultsOf(scene)).map((mode): [string, History] => [
      `${name}/${mode}`,
      historyOf(scene, mode as VolumeMode),
    ]),
  ),
)

for (const [name, history] of Object.entries({ ...mirrorFaults, ...mirrorLife })) scenes.set(`mirror-${name}`, history)

export const histories = new Map<string, History>([
  ...scenes,
  ['random', randomHistory],
  ['random-switching', { ...randomHistory, lease: 'arp' }],
  ['random-switch', randomSwitch],
  ['random-stand-in', randomStandIn],
  ['random-mirror', randomMirror],
  ['random-large', randomLargeSite],
])
