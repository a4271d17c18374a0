import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { addStorageImages } from '../storage/programs.ts'
import { TestedCluster } from './cluster.ts'
import { addDevicePluginImage } from './device-plugin.ts'

/** Of resource.k8s.io only v1 is served, as by Kubernetes unless it is told otherwise. */
const ofBeta = /with v1beta\d API/
const served = 'DRA && !Conformance && !Feature: containsAny OffByDefault'
/** Their driver gives the runtime a host path in the kubelet's directory, which differs between the lab's servers. */
const ofMetadata = 'DRA\\] metadata'

test(
  "Kubernetes' tests of dynamic resource allocation pass, with its test driver and its sample device plugin",
  async () => {
    // The test driver reaches its node through `hostpathplugin`.
    await addStorageImages(['hostpathplugin'])
    await addDevicePluginImage()
    const cluster = await TestedCluster.open('devices', 2)
    try {
      const pattern = process.env.SKEIN_PATTERN
      const choice = { focus: pattern ?? '.', skip: ofMetadata, mayBeEmpty: Boolean(pattern) }
      const together = await cluster.run({ ...choice, name: 'devices', labels: `${served} && !Serial`, processes: 4 })
      const alone = await cluster.run({
        ...choice,
        name: 'devices-serial',
        labels: `${served} && Serial`,
        processes: 1,
      })
      expect(
        [...together.failures, ...alone.failures].filter((failure) => !ofBeta.test(JSON.stringify(failure))),
      ).toEqual([])
      expect(together.passed + alone.passed).toBeGreaterThan(0)
    } finally {
      await cluster.close()
    }
  },
  8 * 3600_000,
)

test(
  "a driver's device metadata reaches the containers",
  async () => {
    await addStorageImages(['hostpathplugin'])
    const cluster = await TestedCluster.open('metadata', 1)
    try {
      const kubelet = join(cluster.servers[0]!.dataDirectory, 'worker/kubelet')
      const choice = { name: 'device-metadata', focus: ofMetadata, labels: served, processes: 3 }
      const { failures } = await cluster.run(choice, [`--kubelet-root-dir=${kubelet}`])
      expect(failures).toEqual([])
    } finally {
      await cluster.close()
    }
  },
  4 * 3600_000,
)
