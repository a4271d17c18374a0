import { expect, test } from 'bun:test'
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { runtimeclasses } from '../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { until } from '../../../test/lab/until.ts'
import { mount, shareMounts } from '../host/mount.ts'
import { Images } from '../image/images.ts'
import { pauseImage } from '../oci/pause-image.ts'
import { testOnNode } from '../test/namespace.ts'
import { stateDirectoryOf } from '../test/node.ts'
import { inPhase, shell, statusOf } from '../test/pod.ts'
import { KubeletLayout } from '../volume/kubelet-layout.ts'
import { cniWarnings, linkRuntimeSocket, policyBypass, unlinkRuntimeSocket } from './add-ons.ts'
import { connectRuntime, containerdHeaders } from './connection.ts'
import { runtimeFlags } from './flags.ts'

testOnNode('what add-ons and registries expect of a node', import.meta.path, { images: ['busybox'] }, (node) => {
  const sleeper = { containers: [shell('sleep 600')], terminationGracePeriodSeconds: 0 }
  const script = (path: string, text: string) => writeFileSync(path, `#!/bin/sh\n${text}`, { mode: 0o755 })

  test('runtime handlers, chained CNI plugins and bandwidth limits take effect', async () => {
    // Only this test's mount namespace sees it.
    mount('tmpfs', '/opt', 'tmpfs', 0)
    mkdirSync('/opt/cni/bin', { recursive: true })
    script('/opt/cni/bin/chained', `touch /opt/$CNI_COMMAND; sed 's/.*"prevResult"://; s/,"type":"chained"}//'`)
    script('/opt/wrapper', 'touch /opt/wrapped; exec runc "$@"')
    const file = join(node.directory, 'cni/10-skein.conflist')
    const list = JSON.parse(readFileSync(file, 'utf8')) as { plugins: object[] }
    writeFileSync(file, JSON.stringify({ ...list, plugins: [...list.plugins, { type: 'chained' }] }))
    await node.worker.stop()
    await node.startWorker({
      runtimeHandlers: runtimeFlags.runtimeHandlers.parse({ runtimeHandler: ['own=/opt/wrapper'] }),
    })
    await node.client.resource(runtimeclasses).create({ metadata: { name: 'own' }, handler: 'own' })
    const annotations = { 'kubernetes.io/ingress-bandwidth': '20M', 'kubernetes.io/egress-bandwidth': '30M' }
    await node.createPod('limited', { ...sleeper, runtimeClassName: 'own' }, { annotations })
    await node.podWhen('limited', inPhase('Running'))
    expect(['/opt/ADD', '/opt/wrapped'].map(existsSync)).toEqual([true, true])
    const queues = await Bun.$`tc qdisc`.text()
    for (const rate of ['20Mbit', '30Mbit']) expect(queues).toContain(`rate ${rate}`)
  })

  test('a replacing CNI configuration that bypasses NetworkPolicies starts no container', async () => {
    const [own, other] = ['10-skein', '00-other'].map((name) => join(node.directory, `cni/${name}.conflist`))
    const { plugins, ...list } = JSON.parse(readFileSync(own!, 'utf8'))
    /** containerd reads a changed directory with a delay, which a new pod's address shows. */
    const podIn = async (prefix: string, rangeStart: string, subnet: string) => {
      const ipam = { ...plugins[0].ipam, ranges: [[{ subnet, rangeStart }]] }
      writeFileSync(other!, JSON.stringify({ ...list, name: prefix, plugins: [{ ...plugins[0], ipam }] }))
      for (let index = 0; ; index++) {
        await node.createPod(`${prefix}-${index}`, sleeper)
        const pod = await node.podWhen(`${prefix}-${index}`, ({ status }) => status?.podIP !== undefined)
        if (pod.status!.podIP!.startsWith(rangeStart.slice(0, -1))) return pod
      }
    }
    const refused = (await podIn('refused', '10.143.0.200', '10.143.0.0/24')).metadata!.name!
    await node.podWhen(refused, (pod) => statusOf(pod)?.state?.waiting?.message?.includes('spec.podCIDR'))
    await node.podWhen((await podIn('routed', '10.142.7.200', '10.142.7.0/24')).metadata!.name!, inPhase('Running'))
    expect(policyBypass(dirname(own!), '10.142.7.0/24', ['10.142.7.199'])).toContain('no route')
    rmSync(other!)
    await node.remove(refused)
  })

  test.each(['nvidia', 'nvidia=relative', 'runc=/bin/crun', 'a=/a,a=/b'])('the handler %s is refused', (text) => {
    expect(() => runtimeFlags.runtimeHandlers.parse({ runtimeHandler: [text] })).toThrow('--runtime-handler')
  })

  test('a CNI add-on that is never called gets a warning', async () => {
    const path = join(node.directory, 'etc/cni/net.d')
    const pod = await node.createPod('multus', { ...sleeper, volumes: [{ name: 'cni', hostPath: { path } }] })
    await until('the warning', () => node.worker.warnings.some(({ code }) => code === 'cni-add-on-unused'))
    expect(cniWarnings([pod], path)).toEqual([])
  })

  test("an agent sees the emptyDirs of earlier and later pods in the kubelet's directory, until they are gone", async () => {
    const start = async (name: string, volume: object) => {
      const containers = [shell('sleep 600', { volumeMounts: [{ name: 'data', mountPath: '/data' }] })]
      await node.createPod(name, { ...sleeper, containers, volumes: [{ name: 'data', ...volume }] })
      return node.podWhen(name, inPhase('Running'))
    }
    const earlier = await start('earlier', { emptyDir: {} })
    const agent = await start('agent', { hostPath: { path: '/var/lib/kubelet/pods' } })
    for (const app of [earlier, await start('later', { emptyDir: {} })]) {
      const uid = app.metadata!.uid!
      await node.inside(app, 'echo kept >/data/file')
      expect(await node.inside(agent, `cat /data/${uid}/volumes/kubernetes.io~empty-dir/data/file`)).toBe('kept')
      await node.remove(app.metadata!.name!)
      await until('its directory is removed', () => !existsSync(join(node.directory, 'worker/kubelet/pods', uid)))
    }
  })

  test("a pod mounts another pod's local volume with propagation, as Velero's data mover does", async () => {
    const [kubelet, source] = [join(node.directory, 'worker/kubelet'), join(node.directory, 'local')]
    mkdirSync(source)
    writeFileSync(join(source, 'file'), 'kept')
    shareMounts(kubelet)
    const owner = await node.createPod('owner', sleeper)
    const uid = owner.metadata!.uid!
    new KubeletLayout(kubelet).addLocalVolume(uid, 'data', source)
    const path = `/var/lib/kubelet/pods/${uid}/volumes/kubernetes.io~local-volume/data`
    const volumeMounts = [{ name: 'data', mountPath: '/data', mountPropagation: 'HostToContainer' }]
    const containers = [shell('sleep 600', { volumeMounts })]
    await node.createPod('mover', { ...sleeper, containers, volumes: [{ name: 'data', hostPath: { path } }] })
    expect(await node.inside(await node.podWhen('mover', inPhase('Running')), 'cat /data/file')).toBe('kept')
  })

  test('the socket has a stable path', () => {
    mkdirSync('/run/skein', { recursive: true, mode: 0o700 })
    mount('tmpfs', '/run/skein', 'tmpfs', 0)
    const state = stateDirectoryOf(node.directory)
    for (const directory of [node.directory, state]) linkRuntimeSocket(directory)
    unlinkRuntimeSocket(node.directory)
    expect(statSync('/run/skein/containerd/containerd.sock').isSocket()).toBe(true)
    unlinkRuntimeSocket(state)
    expect(existsSync('/run/skein/containerd')).toBe(false)
  })

  test("a failed pull reports the registry's error, and the next one resumes", async () => {
    writeFileSync(join(node.directory, 'program'), randomBytes(4 << 20))
    const { manifest, blobs } = pauseImage(join(node.directory, 'program'), [])
    const half = 2 << 20
    const offsets: number[] = []
    let isFailing = true
    await using registry = Bun.serve({
      hostname: '127.0.0.1',
      port: 0,
      fetch(request) {
        const digest = /sha256:\w+/.exec(request.url)?.[0] ?? manifest
        const { bytes, mediaType } = blobs.get(digest) as { bytes: Uint8Array<ArrayBuffer>; mediaType: string }
        const headers = { 'content-type': mediaType, 'docker-content-digest': digest }
        if (bytes.length < half) return new Response(bytes, { headers })
        const offset = Number(/\d+/.exec(request.headers.get('range') ?? '0')![0])
        if (!isFailing) offsets.push(offset)
        else if (offset > 0) return new Response('', { status: 429 })
        const range = { 'content-range': `bytes ${offset}-${bytes.length - 1}/${bytes.length}` }
        return new Response(bytes.slice(offset, isFailing ? half : undefined), { status: 206, headers: range })
      },
    })
    const connection = connectRuntime(join(stateDirectoryOf(node.directory), 'containerd.sock'))
    const images = new Images(connection, undefined, systemClock, node.log)
    const pull = () =>
      images.pull(`${registry.url.host}/large:1`).then(
        ({ id }) => id,
        (error: Error) => error.message,
      )
    const call = { headers: containerdHeaders }
    await pull()
    await images.leases.discard()
    expect((await connection.content.listStatuses({}, call)).statuses).toEqual([])
    await pull()
    // A synchronous deletion runs containerd's garbage collector.
    await connection.leases.create({ id: 'collect' }, call)
    await connection.leases.delete({ id: 'collect', sync: true }, call)
    expect(await pull()).toContain('429 Too Many Requests')
    isFailing = false
    expect(await pull()).toStartWith('sha256:')
    expect(offsets).toEqual([half])
    expect((await connection.leases.list({}, call)).leases.filter(({ id }) => id.startsWith('skein-'))).toEqual([])
    connection.close()
  })
})
