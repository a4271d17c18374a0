import { expect, test } from 'bun:test'
import { addStorageImages } from '../storage/programs.ts'
import { TestedCluster } from './cluster.ts'
import { addDevicePluginImage } from './device-plugin.ts'

/** Of resource.k8s.io only v1 is served, as by Kubernetes unless it is told otherwise. */
const ofBeta = /with v1beta\d API/
const served = 'DRA && !Feature: containsAny OffByDefault'

test(
  "Kubernetes' tests of dynamic resource allocation pass, with its test driver and its sample device plugin",
  async () => {
    // The test driver reaches its node through `hostpathplugin`.
    await addStorageImages()
    await addDevicePluginImage()
    const cluster = await TestedCluster.open('devices', 2)
    try {
      const focus = process.env.SKEIN_PATTERN ?? '.'
      const together = await cluster.run({ name: 'devices', focus, labels: `${served} && !Serial`, processes: 4 })
      const alone = await cluster.run({ name: 'devices-serial', focus, labels: `${served} && Serial`, processes: 1 })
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
