/**
 * A feature that is not in use loads no code, and runs no timer or informer. CONTRIBUTING.md says how to declare its use.
 * The same idle nodes show that no other code polls more often than idle-timers.ts allows.
 */
import '../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { join } from 'node:path'
import { ingressNamespacesAnnotation } from '../../api/object/edge-node.ts'
import { runtimeSettings } from '../../mesh/thread/runtime-settings.ts'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'
import type { FeatureActivity } from '../memory/feature-probe.ts'
import { expectOnlyListedTimers, windowMs } from './idle-timers.ts'

/** Folders of agent/feature that may run timers and informers in an empty cluster. */
const mayWork = {
  'every cluster uses them': [
    'alerts audit availability backup cluster-health disk-health evidence failover keys port-mapping rejoin secrets',
    'shared-flags sites storage-format traffic upgrade usage users',
  ].join(' '),
  'it looks for files, also in a directory that does not exist yet': 'manifests',
  'its warnings have a deadline, and the leader waits for the first PVC of its classes': 'volumes',
}

/** Folders that may load their `start`, but run no timer or informer until they are used. */
const mayLoad = {
  'they fail closed': 'fencing lock oidc',
  'the mesh asks them whom to admit, or for the arbiter of two voters': 'connect edge witness',
  'they must respond when the node is damaged': 'log-search network-check node-control support-bundle',
  'they add to the API, the status or the metrics': 'compose history k3s monitoring node-removal',
  'other features need what they provide': 'addresses autonomy bandwidth dashboard images registries site-log',
  'every node must answer before the cluster enables it': 'ipv6',
  'a removed node must stop before any other feature starts': 'removed-nodes',
}

/** For any other folder: the source of its manifest, flags, `use.ts` and declared state. */
const maxUnusedBytes = 32_000

const foldersOf = (list: Record<string, string>): string[] => Object.values(list).flatMap((names) => names.split(' '))
const except = (folders: string[], allowed: string[]): string[] => folders.filter((one) => !allowed.includes(one))

const probeSocketOf = (server: Server): string => join(server.directory, 'probe.sock')

/** Makes the server run from source, because the executable's names are minified. */
async function attachProbe(server: Server): Promise<() => Promise<FeatureActivity>> {
  const probe = join(import.meta.dir, '../memory/feature-probe.ts')
  const fromSource = [process.execPath, `--preload=${probe}`, join(import.meta.dir, '../../agent/main.ts')]
  await Bun.write(server.executable, `#!/bin/sh\nexec ${fromSource.map(Bun.$.escape).join(' ')} "$@"\n`)
  const unix = probeSocketOf(server)
  // With the settings in place, the agent does not execute itself again.
  server.env = { ...runtimeSettings, FEATURE_PROBE: unix }
  return async () => (await (await fetch('http://localhost/', { unix })).json()) as FeatureActivity
}

async function timerRunsOf(server: Server): Promise<Record<string, number>> {
  const response = await fetch(`http://localhost/?timers=${windowMs}`, { unix: probeSocketOf(server) })
  return (await response.json()) as Record<string, number>
}

function expectOnlyListed({ loaded, working, loadedBytes }: FeatureActivity, alsoWorking: string[] = []): void {
  expect(except(working, [...foldersOf(mayWork), ...alsoWorking])).toEqual([])
  expect(except(loaded, [...foldersOf(mayWork), ...foldersOf(mayLoad)])).toEqual([])
  const large = Object.keys(loadedBytes).filter((folder) => loadedBytes[folder]! > maxUnusedBytes)
  expect(except(large, [...loaded, ...working])).toEqual([])
}

test('full peers and edge nodes run only the listed features, and the others start at their first use', async () => {
  const lab = await Lab.forTest('unused')
  try {
    const peer = await lab.publicServer('s1', 1, { images: [] })
    const edge = await lab.publicServer('s2', 2, { images: [] })
    const [ofPeer, ofEdge] = [await attachProbe(peer), await attachProbe(edge)]
    await peer.up()
    const idlePeer = await ofPeer()
    expect(idlePeer.working).toEqual(expect.arrayContaining(['alerts', 'failover']))
    expectOnlyListed(idlePeer)
    await edge.start(['--join', await peer.token('--edge')])
    await edge.ready()
    const idleEdge = await ofEdge()
    expect(idleEdge.working).toContain('edge')
    expectOnlyListed(idleEdge, ['edge'])

    // The test is about what does not happen in a whole window, so no event can end this wait.
    await Bun.sleep(windowMs)
    expect(await timerRunsOf(peer)).toContainKey('agent/network/probe/path-probes.ts')
    await Promise.all([
      expectOnlyListedTimers('full peer', () => timerRunsOf(peer)),
      expectOnlyListedTimers('edge node', () => timerRunsOf(edge)),
    ])

    await peer.ask('dns', 'list')
    await peer.kubectl(['annotate', 'node', 's2', `${ingressNamespacesAnnotation}=default`])
    await peer.kubectl(['create', 'ingress', 'shop', '--class=other', '--rule=shop.internal/=shop:80,tls=shop-tls'])
    await peer.kubectl(['create', 'service', 'nodeport', 'shop', '--tcp=80'])
    for (const [activity, idle, used] of [
      [ofPeer, idlePeer, ['ingress', 'load-balancer', 'site-certificates', 'site-dns']],
      [ofEdge, idleEdge, ['ingress']],
    ] as const) {
      await until('the used features are loaded', async () => except([...used], (await activity()).loaded).length === 0)
      expect(except((await activity()).loaded, idle.loaded)).toEqual([...used])
    }
  } finally {
    await lab.close()
  }
}, 330_000)
