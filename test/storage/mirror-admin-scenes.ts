/** Scenes of mirrored.long.ts: an administrator's commands, and untidy hosts. All use the PVC that `convert` creates. */
import { strict as assert } from 'node:assert'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { VolumeState } from '../../api/object/volume-kind.ts'
import { shellOn } from '../lab/faults/server.ts'
import type { RealServer } from '../lab/real-server.ts'
import { claimed, type ScriptPodOptions, scriptPod } from '../lab/script-pod.ts'
import type { LanTill } from '../lab/sites/lan-till.ts'
import type { Shop } from '../lab/sites/shop.ts'
import { create, logged, sizedClaim, volumesOf } from './copied-volumes.ts'

const pvc = 'notes'
const mirrorPort = 29000

const until = (shop: Shop, what: string, holds: () => Promise<boolean>): Promise<void> =>
  shop.until(what, () => Bun.sleep(1000).then(holds))

async function stateOf({ office }: Shop, claim = pvc): Promise<VolumeState> {
  return (await volumesOf(office)).find(({ spec }) => spec.claim.name === claim)!.status
}

async function untilCurrent(shop: Shop, claim = pvc): Promise<{ primary: RealServer; peer: RealServer }> {
  await until(shop, 'the mirror is current', async () => (await stateOf(shop, claim)).mirror?.state === 'current')
  const { primary, mirror } = await stateOf(shop, claim)
  const named = (name: string): RealServer => shop.servers.find((server) => server.name === name) as RealServer
  return { primary: named(primary), peer: named(mirror!.peer) }
}

async function createPod({ office }: Shop, name: string, script: string, options: ScriptPodOptions): Promise<void> {
  const pod = scriptPod(name, script, options)
  pod.spec!.containers[0]!.image = 'registry.test/busybox:1'
  await create(office, pod)
}

/** Runs a pod that appends a word to a file of the PVC. Returns all words. */
async function append(shop: Shop, word: string, claim = pvc): Promise<string> {
  const script = `echo ${word} >>/data/words; sync /data/words; echo words: $(cat /data/words)`
  const mounts = [{ name: claim, mountPath: '/data' }]
  await createPod(shop, word, script, { mounts, volumes: [claimed(claim)], restartPolicy: 'Never' })
  const [, words] = await logged(shop.office, word, /words: (.*)/)
  await shop.office.kubectl(['delete', 'pod', word])
  return words!
}

const volumeName = ({ office }: Shop, claim = pvc): Promise<string> =>
  office.kubectl(['get', 'pvc', claim, '-o', 'jsonpath={.spec.volumeName}'])

async function whileCutOff(shop: Shop, peer: RealServer, work?: () => Promise<unknown>): Promise<void> {
  await shop.cluster.unplug(peer)
  try {
    await until(shop, 'the mirror is outdated', async () => (await stateOf(shop)).mirror?.state === 'outdated')
    await work?.()
  } finally {
    await shop.cluster.plugIn(peer)
  }
}

export async function convert({ shop, servers }: LanTill): Promise<string> {
  await create(shop.office, sizedClaim(pvc, '32Mi', 'local-path'))
  await append(shop, 'local')
  const command = ['volumes', 'convert', `default/${pvc}`, '--class', 'mirrored']
  await servers[0]!.ask(...command)
  const repeated = await servers[1]!.ask(...command)
  await untilCurrent(shop)
  assert.equal(await append(shop, 'converted'), 'local converted')
  return repeated
}

export async function undelete({ shop }: LanTill): Promise<string> {
  const name = await volumeName(shop)
  await shop.office.kubectl(['delete', 'pvc', pvc])
  await until(shop, 'the volume is in the trash', async () => Boolean((await stateOf(shop)).trashedAt))
  const printed = await shop.office.ask('volumes', 'undelete', name)
  assert.match(await append(shop, 'undeleted'), /^local converted/)
  await untilCurrent(shop)
  return printed
}

export async function restoreAndPurge({ shop, servers }: LanTill): Promise<string> {
  const { office } = shop
  const destination = join(office.directory, 'usb')
  mkdirSync(destination)
  await office.end('SIGTERM')
  await office.start(['--snapshots', destination])
  await shop.cluster.untilReady()
  await until(shop, 'the volume is backed up', async () =>
    Boolean(await office.ask('volumes', 'backup', `default/${pvc}`)),
  )
  const printed = await servers[0]!.ask(
    'volumes',
    'restore',
    `default/${pvc}`,
    '--to',
    'restored',
    '--class',
    'mirrored',
  )
  assert.match(await append(shop, 'restored', 'restored'), /^local converted/)
  await untilCurrent(shop, 'restored')
  const name = await volumeName(shop, 'restored')
  await office.kubectl(['delete', 'pvc', 'restored'])
  await until(shop, 'the purge is accepted', async () => Boolean(await office.ask('volumes', 'purge', name)))
  await until(shop, 'the Volume is gone', async () =>
    (await volumesOf(office)).every((one) => one.metadata!.name !== name),
  )
  for (const server of servers) assert(!(await shellOn(server, 'losetup; cat /proc/mounts')).includes(name))
  return printed
}

/** The mirror's node is cut off and forced twice, while the primary goes on with quorum. */
export async function forceBoth({ shop }: LanTill): Promise<string> {
  const { primary, peer } = await untilCurrent(shop)
  await whileCutOff(shop, peer, async () => {
    await append(shop, 'alone')
    for (let round = 0; round < 2; round++) await peer.ask('volumes', 'promote', `default/${pvc}`, '--force', '--yes')
  })
  assert.equal((await untilCurrent(shop)).peer.name, primary.name)
  assert.doesNotMatch(await append(shop, 'forced'), /alone/)
  const described = await shop.office.ask('volumes', 'describe', `default/${pvc}`)
  const [version] = /diverged-[\w.-]+/.exec(described)!
  await peer.ask('volumes', 'clone', `default/${pvc}`, '--diverged', version, '--to', 'lost')
  assert.match(await append(shop, 'found', 'lost'), /alone found$/)
  await shop.office.ask('volumes', 'purge', `default/${pvc}`, '--diverged', version)
  return described
}

/** A Service has the mirror's port on both nodes, and their firewalls have been reloaded. */
export async function sharePort({ shop, servers }: LanTill): Promise<string> {
  const { office } = shop
  const { peer } = await untilCurrent(shop)
  const script = 'echo listening; nc -ll -p 8080 -e sh -c "echo connection >/proc/1/fd/1"'
  await createPod(shop, 'web', script, { mounts: [], terminationGracePeriodSeconds: 1 })
  try {
    await logged(office, 'web', /listening/)
    await office.kubectl(['label', 'pod/web', 'app=web'])
    await office.kubectl(['create', 'service', 'loadbalancer', 'web', `--tcp=${mirrorPort}:8080`])
    for (const { host } of servers) {
      await host.output(['nft', 'flush', 'ruleset'])
      await until(shop, 'the Service has its rules', async () =>
        (await host.output(['nft', 'list', 'ruleset'])).includes('8080'),
      )
    }
    await whileCutOff(shop, peer)
    const isDiverted = async () => (await office.kubectl(['logs', 'web'])).includes('connection')
    await until(
      shop,
      'the mirror connects',
      async () => (await stateOf(shop)).mirror?.state === 'current' || isDiverted(),
    )
    assert(!(await isDiverted()), "the pod got the mirror's connection")
    return await office.kubectl(['get', 'service/web'])
  } finally {
    await office.kubectl(['delete', 'pod/web', 'service/web', '--ignore-not-found'])
  }
}

/** The mirror's node returns with another address, and both nodes have a firewall that knows nothing of mirrors. */
export async function changeAddress({ shop, servers }: LanTill): Promise<string> {
  const { peer } = await untilCurrent(shop)
  const { machine } = peer
  const chain = `type filter hook input priority 0; policy drop; ct state established accept; meta l4proto != tcp accept; tcp dport != ${mirrorPort} accept`
  for (const one of servers) await one.machine.output(`nft 'table inet filter { chain input { ${chain}; }; }'`)
  await whileCutOff(shop, peer, () =>
    machine.output(`set -e -- $(ip route show default); ip -4 address flush dev $5
ip address add 192.168.2.20/24 dev $5; ip route add default via $3`),
  )
  await untilCurrent(shop)
  for (const one of servers) await one.machine.output('nft delete table inet filter')
  return machine.output('ss -tn src 192.168.2.20')
}

/** The storage network is a second subnet on each host's one interface. */
export async function useOwnHardware({ shop, servers }: LanTill): Promise<string> {
  const { primary, peer } = await untilCurrent(shop)
  const address = (verb: string, server: RealServer): Promise<string> =>
    server.machine.output(
      `set -- $(ip route show default); ip address ${verb} 192.168.50.${servers.indexOf(server) + 1}/24 dev $5`,
    )
  const mirrorSockets = (): Promise<string> =>
    primary.machine.output(`ss -Htn state established '( sport = ${mirrorPort} or dport = ${mirrorPort} )'`)
  const shows = (text: string): Promise<void> =>
    until(shop, text, async () => (await primary.ask('volumes', 'show', `default/${pvc}`)).includes(text))

  await address('add', primary)
  await primary.machine.output('skein install --wait --storage-network 192.168.50.0/24', 900_000)
  await shows('the mirror stays on its former network')
  assert.equal((await stateOf(shop)).mirror?.state, 'current')
  await address('add', peer)
  await until(shop, 'the mirror has moved', async () => (await mirrorSockets()).includes('192.168.50.'))
  await untilCurrent(shop)

  await address('del', peer)
  assert.match(await append(shop, 'alone'), /alone$/)
  await shows(`${peer.name} has no working interface in the storage network`)
  assert.equal(await mirrorSockets(), '')
  await address('add', peer)

  await peer.machine.output(
    `set -e; truncate -s 2G /root/disk; mkfs.ext4 -q /root/disk; mkdir /mnt/fast; mount -o loop /root/disk /mnt/fast
skein uninstall; mv -T /var/lib/skein/worker/storage/.images /mnt/fast/.images; skein install --wait --replica-dir /mnt/fast`,
    900_000,
  )
  await untilCurrent(shop)
  assert.match(await peer.machine.output('losetup --list'), /\/mnt\/fast\/\.images\/pvc-/)
  await shop.office.kubectl(['drain', primary.name])
  assert.match(await append(shop, 'moved'), /^local converted .*alone moved$/)
  assert.equal((await stateOf(shop)).primary, peer.name)
  await shop.office.kubectl(['uncordon', primary.name])
  return mirrorSockets()
}

export async function fillDisk({ shop }: LanTill): Promise<string> {
  const { primary, peer } = await untilCurrent(shop)
  const { machine } = primary
  const file = `$(echo /var/lib/skein/worker/storage/.images/${await volumeName(shop)}.*/mount/data)/full`
  await machine.run('fallocate -l 20G /root/filler; cat /dev/zero >/root/filler-rest')
  try {
    await whileCutOff(shop, peer, () =>
      machine.output(`(sleep 5; truncate -s 0 /root/filler) & echo full | dd of=${file} conv=fsync; wait`, 90_000),
    )
    return await machine.output('df /var/lib/skein')
  } finally {
    await machine.output('rm /root/filler*')
  }
}

/** The namespace is not bound to a site, so the volume is only unmounted. */
export async function shutDownPrimary({ shop }: LanTill): Promise<void> {
  const { primary } = await untilCurrent(shop)
  const { machine } = primary
  const script = 'trap "echo saved >>/data/words; exit" TERM; echo running; while :; do sleep 1; done'
  const mounts = [{ name: pvc, mountPath: '/data' }]
  await createPod(shop, 'till', script, { mounts, volumes: [claimed(pvc)] })
  await logged(shop.office, 'till', /running/)
  await machine.shutDown()
  await primary.start()
  await primary.ready()
  await shop.office.kubectl(['delete', 'pod/till', '--ignore-not-found'])
  await untilCurrent(shop)
  assert.match(await append(shop, 'rebooted'), /saved rebooted$/)
}

/** Leaves the cluster with one machine. */
export async function uninstallPrimary({ shop }: LanTill): Promise<string> {
  const { primary, peer } = await untilCurrent(shop)
  const { machine } = primary
  const printed = await primary.uninstall()
  const left = await machine.output('findmnt --list --output TARGET; losetup; nft list tables; ps -eo args')
  assert.doesNotMatch(left, /\.images|table \w+ skein|^skein-mirror/m)
  await shop.office.ask('volumes', 'promote', `default/${pvc}`, '--to', peer.name, '--yes')
  assert.match(await append(shop, 'uninstalled'), /^local converted/)
  return printed
}
