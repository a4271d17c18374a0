import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { copyFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { resticPassword } from '../../agent/feature/data/backup/volume/store/passwords.ts'
import { linkServicesCall } from '../../agent/feature/sites/edge/protocol/rpc.ts'
import { needsFullPeer } from '../../agent/framework/admin-rpc.ts'
import { askAdmin } from '../../agent/framework/admin-socket/client.ts'
import { dataDirectoryAt } from '../../agent/framework/data-directory.ts'
import { permanentFailure } from '../../agent/host/systemd/unit.ts'
import { run } from '../lab/command.ts'
import { runWebPods, secretOf, untilReached } from '../lab/edge/workload.ts'
import type { Host } from '../lab/host.ts'
import { Lab } from '../lab/lab.ts'
import { claimed, folderClaim, scriptPod } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { until, untilEqual } from '../lab/until.ts'
import { create } from '../storage/copied-volumes.ts'

/** All that an edge node may use. Before you add a name, consider what root on a stolen edge node could do with it. */
const allowed = {
  protocols: ['ancestry', 'edge', 'network', 'network-packets', 'pod-reports', 'relay', 'tunnel'],
  purposes: [
    'address-outages',
    'api-tls',
    'bandwidth-cpu',
    'bandwidth-use',
    'edge-image-blob',
    'edge-image-holders',
    'edge-image-query',
    'evidence-keep',
    'kubelet-tls',
    'lock-recovery-key',
    'lock-share',
    'node-api',
    'upgrade-file',
    'upgrade-report',
    'volume-edge-session',
  ],
}

const volumePod = scriptPod('db', 'exec sleep 9999', {
  mounts: [{ name: 'data', mountPath: '/data' }],
  volumes: [claimed('data')],
  nodeSelector: { 'skein.local/edge': 'true' },
  tolerations: [{ key: 'skein.local/edge', operator: 'Exists' }],
  terminationGracePeriodSeconds: 1,
})

const timeoutMs = 300_000
const servicesOf = (server: Server) => askAdmin(dataDirectoryAt(server.dataDirectory).adminSocket, linkServicesCall)
const forEdges = (served: Record<string, readonly string[]>) =>
  Object.keys(served)
    .filter((name) => served[name]!.includes('edge'))
    .sort()

describe('an edge node behind NAT', () => {
  let lab: Lab
  let peer: Server
  let edge: Server
  let router: Host

  /** The edge node's files that contain one of the texts. */
  async function filesWith(...texts: string[]): Promise<string> {
    const patterns = texts.flatMap((text) => ['-e', text, '-e', btoa(text)])
    const programs = ['payload', 'images'].map((name) => `--exclude-dir=${name}`)
    return (await run(['grep', '-rlF', ...programs, ...patterns, edge.dataDirectory])).stdout
  }

  const destination = () => `${peer.dataDirectory}-backups`
  const cache = () => Bun.file(dataDirectoryAt(edge.dataDirectory).apiCache)
  const cached = async () =>
    (await cache().exists()) ? Buffer.from(Bun.gunzipSync(await cache().bytes())).toString() : ''

  beforeAll(async () => {
    lab = await Lab.forTest('edge')
    peer = await lab.publicServer('hub', 1, { images: ['busybox'] })
    // Its pods get their image from the peer.
    ;({ server: edge, router } = await lab.siteServer('till', 2, 'plain', { images: [] }))
    await mkdir(destination())
    await peer.up(['--snapshots', destination()])
    await edge.start(['--site', 'bank', '--join', await peer.token('--edge', '--site', 'shop')])
    await edge.ready()
    await copyFile(peer.kubeconfig, edge.kubeconfig)
    await runWebPods(peer, 'hub', 'till')
  }, timeoutMs)

  afterAll(() => lab.close(), timeoutMs)

  test(
    "is tainted, is in its token's site, and takes no part in consensus",
    async () => {
      expect(await peer.kubectl(['get', 'nodes', '-l', 'skein.local/site=shop', '-o', 'name'])).toContain('till')
      expect(await peer.kubectl(['get', 'node', 'till', '-o', 'jsonpath={.spec.taints}'])).toContain('skein.local/edge')
      expect((await peer.status())?.quorum).toMatchObject({ voters: ['hub'], learners: [] })
      expect(await peer.ask('node', 'list')).toMatch(/till +edge +linked/)
      expect(await edge.ask('status')).toContain('its uplink is hub')
      for (const command of [['token', 'add'], ['kubeconfig']]) {
        expect(await edge.ask(...command).catch(String)).toContain(needsFullPeer)
      }
    },
    timeoutMs,
  )

  test(
    'serves kubectl, logs, exec, metrics, Services and DNS',
    async () => {
      await untilReached(edge, 'till', 'hub')
      await untilReached(edge, 'hub', 'till')
      expect(await edge.kubectl(['logs', 'till'])).toContain('started')
      const address = await peer.kubectl(['get', 'node', 'till', '-o', 'jsonpath={.status.addresses[0].address}'])
      const kubelet = [`--server=https://${address}:10250`, '--tls-server-name=kubernetes']
      expect(await edge.kubectl([...kubelet, 'get', '--raw', '/metrics'])).toContain('skein_edge_uplink_up 1')
    },
    timeoutMs,
  )

  test(
    'is administered through a kubeconfig, and cannot administer other nodes',
    async () => {
      const remote = async (line: string) => {
        const { stdout, stderr } = await peer.skein([...line.split(' '), '--kubeconfig', peer.kubeconfig])
        return stdout + stderr
      }
      expect(await remote('status --node till')).toContain('its uplink is hub')
      expect(await remote('node check till')).toMatch(/containerd +ok/)
      expect(await remote('images list --node till')).toMatch(/till +skein.local\/busybox/)
      expect(await remote('images remove absent:1 --node till')).toBe('nothing to remove\n')
      expect(await remote('node restart till')).toContain('till has restarted')
      expect(await remote('node logs till --since 10m')).toContain('part ready')
      expect(await remote('audit --user admin')).toContain('admin: node-restart {} on till: 200')
      expect(await remote('log')).toContain('admin: node-restart on till')
      expect(await remote('undo --last --yes')).toContain('is from skein node restart')
      expect(await peer.ask('audit')).toContain('skein:root: token-create-edge')
      expect(await peer.ask('node', 'logs', 'till', '--tail', '1')).toMatch(/^\d{4}-.*\n$/)
      expect(await edge.ask('node', 'restart', 'hub').catch(String)).toContain('use a full peer')
    },
    timeoutMs,
  )

  test(
    'has its volume backed up, and gets an earlier state back',
    async () => {
      const volume = (...args: string[]) => peer.ask('volumes', ...args)
      const write = (word: string) =>
        peer.kubectl(['exec', 'db', '--', 'sh', '-c', `echo ${word} >>/data/orders; cat /data/orders`])
      const start = async () => {
        await create(peer, volumePod)
        await peer.kubectl(['wait', 'pod/db', '--for=condition=Ready', '--timeout=200s'])
      }
      await create(peer, folderClaim('data'))
      await start()
      await write('monday')
      expect(await volume('backup')).toContain('consistent')
      await write('tuesday')
      await peer.kubectl(['delete', 'pod', 'db'])
      expect(await volume('restore', 'default/data', '--replace')).toContain('now on till')
      await start()
      expect((await write('wednesday')).split(/\s+/).filter(Boolean)).toEqual(['monday', 'wednesday'])
      await peer.kubectl(['delete', 'pod', 'db'])
      expect(await volume('list')).not.toContain('In the trash')
      expect(await volume('list', '--node', 'till')).toContain('In the trash')
      await volume('undelete', 'default/data', '--node', 'till', '--pvc', 'default/before')
      expect(await peer.kubectl(['get', 'pv'])).toContain('default/before')
      expect(await peer.ask('backup', 'verify')).toContain('is intact')
    },
    timeoutMs,
  )

  test(
    "stores no cluster key and no other pod's Secret",
    async () => {
      const keyring = await Bun.file(dataDirectoryAt(peer.dataDirectory).keyring).json()
      const keys = [
        keyring.clusterSeed,
        keyring.operations.seed,
        keyring.authority.keyPem.split('\n')[2],
        resticPassword(keyring, undefined),
      ]
      await until('its pod and its endpoint are cached', async () =>
        /"targetRef":{[^}]{0,200}"till"/.test(await cached()),
      )
      expect(await cached()).not.toContain(btoa(secretOf('hub')))
      expect(await filesWith(secretOf('till'))).not.toBe('')
      expect(await peer.ask('edge', 'secrets')).toMatch(/till +Secret +default +till +till/)
      expect(await filesWith(secretOf('hub'), ...keys)).toBe('')
    },
    timeoutMs,
  )

  test(
    'gets only the protocols and tunnels that are explicitly allowed',
    async () => {
      const [ofPeer, ofEdge] = [await servicesOf(peer), await servicesOf(edge)]
      expect(forEdges(ofPeer.protocols)).toEqual(allowed.protocols)
      expect(allowed.protocols).toEqual(expect.arrayContaining(forEdges(ofEdge.protocols)))
      expect(allowed.purposes).toEqual(expect.arrayContaining(forEdges(ofEdge.purposes)))
      await edge.powerOff()
      const program = join(import.meta.dir, '../lab/edge/link-walk.ts')
      const walked = await edge.host.output([process.execPath, program, edge.dataDirectory, JSON.stringify(ofPeer)])
      expect(JSON.parse(walked)).toEqual({ accepted: allowed.purposes, heard: [] })
      for (const name of Object.keys(ofPeer.protocols).filter((one) => !allowed.protocols.includes(one))) {
        const isDropped = (line: string) => line.includes('dropping messages') && line.includes(name)
        await until(`${name} is dropped`, async () => (await peer.logTail()).split('\n').some(isDropped))
      }
    },
    timeoutMs,
  )

  test(
    'starts its pods after a power cut while it is cut off',
    async () => {
      const service = await peer.kubectl(['get', 'service', 'till', '-o', 'jsonpath={.spec.clusterIP}'])
      await router.output(['ip', 'link', 'set', 'wan', 'down'])
      await edge.start()
      const request = async () => (await edge.host.run(['curl', '-s', '--noproxy', '*', '-m', '1', service])).stdout
      await untilEqual('its Service responds', request, secretOf('till'))
      expect((await edge.status())?.warnings?.map(({ code }) => code)).toContain('edge-cut-off')
      await router.output(['ip', 'link', 'set', 'wan', 'up'])
      await untilReached(edge, 'hub', 'till')
    },
    timeoutMs,
  )

  test(
    'stops when it is removed, and deletes its cache',
    async () => {
      await peer.ask('node', 'remove', 'till')
      expect(await edge.ended()).toBe(permanentFailure)
      expect(await cached()).toBe('')
      expect(await peer.nodeNames()).toEqual(['hub'])
    },
    timeoutMs,
  )
})
