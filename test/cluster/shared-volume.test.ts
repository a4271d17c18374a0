/** A shared volume's server and rules on a real node. The mounts need a real host: see test/storage/sharing. */
import { afterEach, expect, test } from 'bun:test'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sharePorts } from '../../agent/feature/data/volumes/decision/sharing.ts'
import { Lab } from '../lab/lab.ts'
import { claim, manifest, scriptPod } from '../lab/script-pod.ts'
import { until, untilEqual } from '../lab/until.ts'
import { create, logged, storageClass } from '../storage/copied-volumes.ts'

let lab: Lab | undefined
afterEach(() => lab?.close(), 120_000)

test('a ReadWriteMany PVC gets a file server that only the node reaches, and that outlives the agent', async () => {
  lab = await Lab.forTest('share')
  const node = await lab.publicServer('s1', 1, { images: ['busybox'], flags: ['--dht', 'none'] })
  // The lab's kernel may lack NFS, which only a mount needs.
  const programs = join(node.directory, 'programs')
  mkdirSync(programs)
  writeFileSync(join(programs, 'modinfo'), '#!/bin/sh\ntest "$3" = nfsv4\n', { mode: 0o755 })
  node.env = { PATH: `${programs}:${process.env.PATH}` }
  await node.up()
  const shared = {
    accessModes: ['ReadWriteMany'],
    resources: { requests: { storage: '32Mi' } },
    storageClassName: 'now',
  }
  await create(
    node,
    { ...storageClass('now', { copies: '0' }), volumeBindingMode: 'Immediate' },
    claim('files', shared),
  )

  const folder = manifest(claim('folder', { accessModes: ['ReadWriteMany'], storageClassName: 'local-path' }))
  const refused = node.kubectl(['create', '--warnings-as-errors', '--validate=false', '-f', '-'], { stdin: folder })
  await expect(refused).rejects.toThrow('the class local-path cannot be shared')

  const listeners = () => node.host.output(['ss', '-Hltnp', `sport = ${sharePorts[0]}`])
  await until('the file server listens', async () => (await listeners()) !== '')
  const listener = await listeners()
  const address = /(\d+\.\d+\.\d+\.\d+)\]?:/.exec(listener)![1]!
  const connect = (localPort: number) => {
    const target = JSON.stringify({ host: address, port: sharePorts[0], localPort })
    return node.host
      .output([
        process.execPath,
        '-e',
        `require('net').connect(${target}, () => process.exit(0)); setTimeout(() => process.exit(1), 3000)`,
      ])
      .then(
        () => 'open',
        () => 'closed',
      )
  }
  expect(await Promise.all([connect(600), connect(6000)])).toEqual(['open', 'closed'])
  const script = `nc -w 3 -p 600 ${address} ${sharePorts[0]} </dev/null 2>&1; echo ended; exec sleep 600`
  await create(node, scriptPod('other', script, { mounts: [], terminationGracePeriodSeconds: 0 }))
  expect((await logged(node, 'other', /ended/, 100_000)).input).toContain('timed out')

  await node.host.output(['nft', 'delete', 'table', 'ip', 'skein-shares'])
  await until('the rules are back', async () => (await node.host.output(['nft', 'list', 'tables'])).includes('shares'))
  await node.end('SIGTERM')
  await node.up()
  const phases = () => node.kubectl(['get', 'pods', '-n', 'kube-system', '-o', 'jsonpath={..phase}'])
  await untilEqual('its mirror pod runs', phases, 'Running')
  expect(await listeners()).toBe(listener)
  await node.kubectl(['delete', 'pvc', 'files'])
  await untilEqual('the file server has stopped', listeners, '')
}, 300_000)
