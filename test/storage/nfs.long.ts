import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { resolve } from 'node:path'
import type { Volume } from '../../api/schema/generated/types/core-v1.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Machine } from '../lab/machine.ts'
import { claim, claimed, manifest, scriptPod } from '../lab/script-pod.ts'

// The kernel's client and server, both in one virtual machine.

setDefaultTimeout(1200_000)
const slowMs = 600_000
const kubectl = 'kubectl --kubeconfig /root/kubeconfig'
const nfs = { server: 'localhost', path: '/srv/share' }
let machine: Machine

const run = (script: string) => machine.output(script, slowMs)
const awaited = (condition: string) => run(`until ${condition}; do sleep 3; done`)
const create = (...items: object[]) =>
  run(`${kubectl} create --validate=false -f - <<'END'\n${manifest(...items)}\nEND`)
const mounts = () => run("grep 'kubernetes.io~nfs' /proc/mounts || true")

function podOn(name: string, volume: Volume, subPath?: string) {
  const mounts = [{ name: volume.name, mountPath: '/v', subPath }]
  return scriptPod(name, `echo ${name} > /v/${name}; exec sleep 86400`, {
    volumes: [volume],
    mounts,
    nodeName: 'machine',
    terminationGracePeriodSeconds: 1,
  })
}

beforeAll(async () => {
  const files = {
    '/usr/local/bin/skein': resolve(import.meta.dir, '../../dist/skein'),
    '/usr/local/bin/kubectl': Bun.which('kubectl')!,
    '/var/lib/skein/images/busybox.tar': makeImages(['busybox'])[0]!,
  }
  machine = await Machine.create({
    name: 'nfs',
    files,
    init: 'none',
    services: ['nfs-kernel-server'],
  })
  await machine.boot(slowMs)
  await run(`set -e
    mkdir -p ${nfs.path} /run/rpcbind; modprobe nfsd; mount -t nfsd nfsd /proc/fs/nfsd
    exportfs -o rw,no_root_squash,no_subtree_check 127.0.0.1:${nfs.path}
    (rpcbind; rpc.mountd; rpc.nfsd --grace-time 10 --lease-time 10) >/dev/null 2>&1
    setsid skein start --dht none --recovery-key-file /root/recovery-key </dev/null >/dev/console 2>&1 & echo $! > /root/pid`)
  await awaited('test -e /var/lib/skein/worker/image-pulls.json')
  await run('umask 077; skein kubeconfig > /root/kubeconfig')
})
afterAll(() => machine?.remove())

test("a claim with the options of its volume, by the host's mount.nfs", async () => {
  const accessModes = ['ReadWriteMany']
  const spec = { nfs, accessModes, capacity: { storage: '1Gi' }, mountOptions: ['nfsvers=3', 'nolock'] }
  const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'share' }, spec }
  await create(volume, claim('share', { accessModes, storageClassName: '' }), podOn('one', claimed('share'), 'below'))
  await awaited(`test -s ${nfs.path}/below/one`)
  expect(await mounts()).toMatch(/ \/var\/lib\/kubelet\/pods\/\S+\/share nfs .*vers=3/)
})

test("a pod's own volume, on a host without mount.nfs", async () => {
  await run('mv /sbin/mount.nfs /root')
  await create(podOn('two', { name: 'own', nfs }))
  await awaited(`test -s ${nfs.path}/two`)
  expect(await mounts()).toMatch(/\/own nfs4 .*vers=4\.2/)
})

test('while the server is gone the node answers, and a pod is deleted', async () => {
  await run('rpc.nfsd 0')
  await run(`${kubectl} delete pod one --timeout 500s`)
  expect(await mounts()).not.toContain('vers=3')
  await run('rpc.nfsd >/dev/null 2>&1')
})

test('a node is removed with all its data, and none of the share', async () => {
  await run('kill $(cat /root/pid)')
  await awaited('! test -e /proc/$(cat /root/pid)/exe')
  await run('skein uninstall --data --volumes')
  expect(await mounts()).toBe('')
  expect(await run(`cat ${nfs.path}/below/one ${nfs.path}/two; test ! -e /var/lib/kubelet`)).toBe('one\ntwo')
})
