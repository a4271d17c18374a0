import { expect, test } from 'bun:test'
import { mkdirSync, rmSync } from 'node:fs'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { Lab } from '../lab/lab.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import { until } from '../lab/until.ts'
import { create, logged, sizedClaim } from './copied-volumes.ts'

test('--replace puts an earlier state into a copied PVC, which stays restorable, and keeps the present data', async () => {
  const lab = await Lab.forTest('vrepl')
  await using _ = { [Symbol.asyncDispose]: () => lab.close() }
  const server = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none'] })
  const destination = `${server.dataDirectory}-backups`
  mkdirSync(destination)
  await server.up(['--snapshots', destination])
  /** Runs a pod that appends a word to the PVC's file, and returns all its words. */
  const append = async (name: string, word: string) => {
    const script = `echo ${word} >>/data/orders; sync; echo words: $(cat /data/orders); exec sleep 3600`
    const spec = { mounts: [{ name, mountPath: '/data' }], volumes: [claimed(name)], terminationGracePeriodSeconds: 1 }
    await create(server, scriptPod(word, script, spec))
    return (await logged(server, word, /words: (.*)\n/))[1]
  }
  const replace = ['volumes', 'restore', 'default/db', '--replace', '--output', 'json']
  await create(server, sizedClaim('db', '64Mi'))
  await server.kubectl(['label', 'pvc/db', 'app=orders'])
  await append('db', 'monday')
  await server.ask('volumes', 'backup')
  const asOf = ['--as-of', new Date().toISOString()]
  await append('db', 'tuesday')
  await server.ask('volumes', 'backup')
  expect((await server.skein([...replace, '--data-dir', server.dataDirectory])).stdout).toContain('uses this PVC')
  await server.kubectl(['delete', 'pods', '--all'])
  const volumeName = () => server.kubectl(['get', 'pvc/db', '-o', 'jsonpath={.spec.volumeName}'])
  const volume = async () => `volumes.skein.local/${await volumeName()}`
  await server.kubectl(['patch', await volume(), '--type=merge', '-p', '{"spec":{"policy":{"maxLossSeconds":777}}}'])
  const [{ trashed }] = JSON.parse(await server.ask(...replace, ...asOf)).volumes
  expect(await append('db', 'wednesday')).toBe('monday wednesday')
  expect(
    await server.kubectl(['get', 'pvc', '-o', 'jsonpath={.items[*].metadata.labels.app} {.items[*].metadata.name}']),
  ).toBe('orders db')
  expect(await server.kubectl(['get', await volume(), '-o', 'jsonpath={.spec.policy.maxLossSeconds}'])).toBe('777')
  await until('the former PV is gone', async () => !(await server.kubectl(['get', 'pv'])).includes(trashed))
  await server.ask('volumes', 'undelete', trashed, '--pvc', 'default/before')
  expect(await append('before', 'thursday')).toBe('monday tuesday thursday')

  await server.kubectl(['delete', 'pods', '--all'])
  await server.powerOff()
  rmSync(dataDirectoryAt(server.dataDirectory).volumeImages, { recursive: true })
  await server.up(['--snapshots', destination])
  await until('the image is missed', async () => JSON.stringify(await server.status()).includes('volume-image-missing'))
  await server.ask('volumes', 'restore', 'default/db')
  expect(await append('db', 'friday')).toBe('monday friday')
}, 600_000)
