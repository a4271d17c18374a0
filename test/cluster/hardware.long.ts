/** What needs a machine of its own: USB, NUMA, swap, huge pages, AppArmor, and a shutdown. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { resolve } from 'node:path'
import type { Container, Pod, PodSpec } from '../../api/schema/generated/types/core-v1.ts'
import { makeImages } from '../fixtures/images/make.ts'
import { Machine } from '../lab/machine.ts'

setDefaultTimeout(3600_000)

const numaNode = (id: number) => [
  '-object',
  `memory-backend-ram,id=m${id},size=1G`,
  '-numa',
  `node,cpus=${id},memdev=m${id}`,
]
const usb = ['-device', 'qemu-xhci', '-device', 'usb-kbd']
const secondSerialPort = ['-chardev', 'null,id=ttyS1', '-device', 'isa-serial,chardev=ttyS1,index=1']
const hardware = [...numaNode(0), ...numaNode(1), '-smp', '2,sockets=2', ...usb, ...secondSerialPort]
const flags = [
  '--dht none',
  '--swap-behavior LimitedSwap',
  '--shutdown-grace-period 300s',
  '--cpu-manager-policy static',
  '--memory-manager-policy Static',
  '--topology-manager-policy single-numa-node',
]
const preparation = `set -e
fallocate -l 256M /swap; chmod 600 /swap; mkswap -q /swap; swapon /swap
# Moving pages between emulated NUMA nodes has stalled the kernel.
sysctl -q vm.nr_hugepages=8 kernel.numa_balancing=0
echo 'profile no-tmp flags=(attach_disconnected) { file, signal, deny /tmp/** w, }' | apparmor_parser -r
mkdir -p /var/lib/kubelet/seccomp
echo '{"defaultAction":"SCMP_ACT_ALLOW","syscalls":[{"names":["mkdir"],"action":"SCMP_ACT_ERRNO"}]}' >/var/lib/kubelet/seccomp/no-mkdir`

/** The kernel itself plays a reader of bar codes: a keyboard with such a name. */
const plugScanner = `set -e
modprobe -a dummy_hcd libcomposite
mkdir /sys/kernel/config/usb_gadget/reader; cd /sys/kernel/config/usb_gadget/reader
mkdir strings/0x409 configs/c.1 functions/hid.0
echo 0x05e0 >idVendor; echo 0x1200 >idProduct; echo Bar Code Scanner >strings/0x409/product
echo 1 >functions/hid.0/report_length
base64 -d <<<${Buffer.from('05010906a10105071900296515002565750895018100c0', 'hex').toString('base64')} >functions/hid.0/report_desc
ln -s functions/hid.0 configs/c.1; echo dummy_udc.0 >UDC`

let machine: Machine
/** Through one kubectl that stays: each start of it takes seconds there. */
const get = (path: string) => `busybox wget -qO- http://127.0.0.1:8001/api/v1/${path}`
const pods = 'namespaces/default/pods'
const logOf = (name: string) => `cat /var/log/pods/default_${name}_*/main/*.log | cut -d' ' -f4-`

async function boot(script: string): Promise<void> {
  await machine.boot()
  await machine.output(script, 1200_000)
  await machine.until('skein kubeconfig >/root/kubeconfig', /^/)
  await machine.output('setsid kubectl --kubeconfig /root/kubeconfig proxy >/dev/null 2>&1 &')
  await machine.until(get('namespaces/default/serviceaccounts/default'), /uid/)
}

async function create(name: string, script: string, container: Partial<Container>, spec: Partial<PodSpec> = {}) {
  const command = ['sh', '-c', `trap exit TERM; ${script}; echo end; sleep 86400 & wait`]
  const containers = [{ name: 'main', image: 'skein.local/busybox:1', command, ...container }]
  const pod = btoa(JSON.stringify({ metadata: { name }, spec: { containers, ...spec } }))
  await machine.output(`${get(pods)} --header 'Content-Type: application/json' --post-data "$(base64 -d <<<${pod})"`)
}

/** The lines that a pod's script prints. */
async function printed(...given: Parameters<typeof create>): Promise<string[]> {
  await create(...given)
  return (await machine.until(logOf(given[0]), /^end$/m)).split('\n').slice(0, -1)
}

beforeAll(async () => {
  const files = {
    '/usr/local/bin/skein': resolve(import.meta.dir, '../../dist/skein'),
    '/usr/local/bin/kubectl': Bun.which('kubectl')!,
    '/var/lib/skein/images/busybox.tar': makeImages(['busybox'])[0]!,
  }
  machine = await Machine.create({ name: 'hardware', files, init: 'systemd', qemu: { hardware, processors: 2 } })
  await boot(`${preparation}\nskein install --recovery-key-file /root/recovery-key ${flags.join(' ')}`)
})
afterAll(() => machine.remove())

test('a pod waits for a serial adapter, writes to it, and has it again after it was put into another port', async () => {
  const plug = async (port: number) => {
    const file = `${machine.directory}/wire-${port}`
    await machine.command(`chardev-add file,id=wire${port},path=${file}`)
    await machine.command(`device_add usb-serial,id=adapter${port},chardev=wire${port},port=${port},always-plugged=on`)
    return file
  }
  const limits = { 'device.skein/serial': '1' }
  await create('scale', 'echo tare >/dev/skein/serial', { resources: { limits }, securityContext: { runAsUser: 7 } })
  await machine.until(get(`${pods}/scale`), /Insufficient device.skein\/serial/)
  const first = await plug(2)
  await machine.until(logOf('scale'), /end/)
  expect(await Bun.file(first).text()).toContain('tare')
  const { status } = JSON.parse(await machine.until(get('nodes/machine'), /usb-0403-6001": ?"0"/))
  // Neither the keyboard nor the console.
  const offered = Object.keys(status.capacity).flatMap((name) => name.split('device.skein/').slice(1))
  expect(offered.sort()).toEqual(['serial', 'ttyS1', 'usb-0403-6001'])
  await machine.command('device_del adapter2')
  await machine.until(get(`${pods}/scale`), /waiting for 1 of device.skein/)
  const second = await plug(3)
  await machine.until(logOf('scale'), /end\nend/)
  expect(await Bun.file(second).text()).toContain('tare')
})

test('what a reader of bar codes sends comes to its pod', async () => {
  await machine.output(plugScanner)
  await create('till', 'head -c 24 /dev/skein/scanner | wc -c', {
    resources: { limits: { 'device.skein/scanner': '1' } },
  })
  const press = `for key in '\\036' '\\0'; do printf $key | timeout 5 tee /dev/hidg0 >/dev/null; done`
  await machine.until(`${press}; ${logOf('till')}`, /^24$/m)
})

test('a burstable pod swaps its share, has no huge pages, and is held to its profiles', async () => {
  const script = 'cd /sys/fs/cgroup; cat memory.swap.max hugetlb.2MB.max; (touch /tmp/a; mkdir /a) 2>&1'
  const securityContext = {
    appArmorProfile: { type: 'Localhost', localhostProfile: 'no-tmp' },
    seccompProfile: { type: 'Localhost', localhostProfile: 'no-mkdir' },
  }
  const [swap, ...rest] = await printed('confined', script, {
    resources: { requests: { memory: '200Mi' } },
    securityContext,
  })
  const { capacity, nodeInfo } = JSON.parse(await machine.output(get('nodes/machine'))).status
  const share = ((200 * 1024) / Number.parseInt(capacity.memory, 10)) * nodeInfo.swap.capacity
  expect(Number(swap)).toBeWithin(share - 4096, share + 1)
  expect(rest).toEqual(['0', expect.stringContaining('Permission denied'), expect.stringContaining('not permitted')])
})

test('a guaranteed pod has processor, memory and huge pages of one NUMA node; one that needs two is rejected', async () => {
  await create('wide', 'true', { resources: { limits: { cpu: '100m', memory: '1100Mi' } } })
  await machine.until(get(`${pods}/wide`), /TopologyAffinityError/)
  const files = 'cpuset.cpus cpuset.mems cpu.max memory.swap.max hugetlb.2MB.max'
  const script = `cd /sys/fs/cgroup; cat ${files}; for f in a b; do fallocate -l 4M /huge/$f 2>&-; echo $?; done`
  const resources = { limits: { cpu: '1', memory: '64Mi', 'hugepages-2Mi': '4Mi' } }
  const volumes = [{ name: 'huge', emptyDir: { medium: 'HugePages' } }]
  const lines = await printed(
    'pinned',
    script,
    { resources, volumeMounts: [{ name: 'huge', mountPath: '/huge' }] },
    { volumes },
  )
  expect(lines).toEqual(['1', '1', 'max 100000', '0', String(4 << 20), '0', '1'])
  const root = '/sys/fs/cgroup/kubepods.slice'
  expect(await machine.output(`cat ${root}/kubepods-pod*/hugetlb.2MB.max`)).toBe(String(4 << 20))
  // Of the confined container and of its sandbox; systemd has to know it, or it would take it back.
  expect(await machine.output(`systemctl daemon-reload; sort ${root}/*burstable*/*/*/cpuset.cpus.effective`)).toBe(
    '0\n0-1',
  )
})

test("a guaranteed pod is the kernel's last victim; a privileged one makes devices and mounts for the host", async () => {
  // It has all that the node gives to pods of its processors.
  await machine.output('kubectl --kubeconfig /root/kubeconfig delete pod pinned --ignore-not-found --wait=false')
  const script = 'cat /proc/self/oom_score_adj; ip link add dummy1 type dummy; echo $?; mount -t tmpfs inner /host'
  const lines = await printed(
    'mighty',
    script,
    {
      resources: { limits: { cpu: '100m', memory: '32Mi' } },
      securityContext: { privileged: true },
      volumeMounts: [{ name: 'host', mountPath: '/host', mountPropagation: 'Bidirectional' }],
    },
    { volumes: [{ name: 'host', hostPath: { path: '/mnt' } }] },
  )
  expect(lines).toEqual(['-997', '0'])
  expect(await machine.output('findmnt -no SOURCE /mnt | tail -1')).toBe('inner')
})

test("the kernel's table of connections has kube-proxy's least size", async () => {
  expect(await machine.output('sysctl -n net.netfilter.nf_conntrack_max')).toBe('131072')
})

test('a shutdown waits for a hook that takes longer than logind would by itself', async () => {
  const lifecycle = { preStop: { exec: { command: ['sh', '-c', 'sleep 8; echo saved >/dev/termination-log'] } } }
  await printed('database', 'true', { lifecycle }, { terminationGracePeriodSeconds: 150 })
  await machine.until('systemd-inhibit --list', /Skein.*delay/)
  await machine.shutDown()
  await boot('true')
  const { status } = JSON.parse(await machine.output(get(`${pods}/database`))) as Pod
  expect(status).toMatchObject({ phase: 'Failed', reason: 'Terminated' })
  expect(status!.containerStatuses![0]!.state!.terminated!.message).toBe('saved\n')
  await machine.until(get('nodes/machine'), /KubeletReady/)
})
