/** Scenes of mirrored.long.ts: an administrator's commands, and untidy hosts. All use the PVC that `convert` creates. */
import { strict as assert } from 'node:assert'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { mirrorPorts } from '../../agent/feature/data/volumes/mirror/endpoints.ts'
import { claimed, scriptPod } from '../lab/script-pod.ts'
import { create, logged, sizedClaim, volumesOf } from './copied-volumes.ts'
import type { MirrorCluster } from './mirror-cluster.ts'

const pvc = 'notes'

/** Runs a pod that appends a word to a file of the PVC. Returns all words. */
async function append({ server }: MirrorCluster, word: string, claim = pvc): Promise<string> {
  const script = `echo ${word} >>/data/words; sync /data/words; echo words: $(cat /data/words)`
  const mounts = [{ name: claim, mountPath: '/data' }]
  await create(server, scriptPod(word, script, { mounts, volumes: [claimed(claim)], restartPolicy: 'Never' }))
  const [, words] = await logged(server, word, /words: (.*)/)
  await server.kubectl(['delete', 'pod', word])
  return words!
}

const volumeName = ({ server }: MirrorCluster, claim = pvc): Promise<string> =>
  server.kubectl(['get', 'pvc', claim, '-o', 'jsonpath={.spec.volumeName}'])

/** For commands that take longer under emulation than `Server.ask` waits. */
const volumesOn = (cluster: MirrorCluster, node: string, args: string): Promise<string> =>
  cluster.machines[node]!.output(`skein volumes ${args} --data-dir /var/lib/skein`, 600_000)

async function whileCutOff(cluster: MirrorCluster, peer: string, work?: () => Promise<unknown>): Promise<void> {
  await cluster.setCable(peer, 'pulled')
  try {
    await cluster.until('the mirror is outdated', async () => (await cluster.stateOf(pvc)).mirror?.state === 'outdated')
    await work?.()
  } finally {
    await cluster.setCable(peer, 'plugged')
  }
}

export async function convert(cluster: MirrorCluster): Promise<string> {
  await create(cluster.server, sizedClaim(pvc, '32Mi', 'local-path'))
  await append(cluster, 'local')
  const command = `convert default/${pvc} --class mirrored`
  await volumesOn(cluster, 'm1', command)
  const repeated = await volumesOn(cluster, 'm2', command)
  await cluster.untilCurrent(pvc)
  assert.equal(await append(cluster, 'converted'), 'local converted')
  return repeated
}

export async function undelete(cluster: MirrorCluster): Promise<string> {
  const name = await volumeName(cluster)
  await cluster.server.kubectl(['delete', 'pvc', pvc])
  await cluster.until('the volume is in the trash', async () => Boolean((await cluster.stateOf(pvc)).trashedAt))
  const printed = await cluster.server.ask('volumes', 'undelete', name)
  assert.match(await append(cluster, 'undeleted'), /^local converted/)
  await cluster.untilCurrent(pvc)
  return printed
}

export async function restoreAndPurge(cluster: MirrorCluster): Promise<string> {
  const { server } = cluster
  const destination = join(server.directory, 'usb')
  mkdirSync(destination)
  await server.end('SIGTERM')
  await server.start(['--snapshots', destination])
  await server.ready()
  await cluster.untilWhole()
  await cluster.until('the volume is backed up', async () =>
    Boolean(await server.ask('volumes', 'backup', `default/${pvc}`)),
  )
  const printed = await volumesOn(cluster, 'm1', `restore default/${pvc} --to restored --class mirrored`)
  assert.match(await append(cluster, 'restored', 'restored'), /^local converted/)
  await cluster.untilCurrent('restored')
  const name = await volumeName(cluster, 'restored')
  await server.kubectl(['delete', 'pvc', 'restored'])
  await cluster.until('the purge is accepted', async () => Boolean(await server.ask('volumes', 'purge', name)))
  await cluster.until('the Volume is gone', async () =>
    (await volumesOf(server)).every((one) => one.metadata!.name !== name),
  )
  for (const machine of Object.values(cluster.machines)) assert(!(await machine.output('losetup')).includes(name))
  return printed
}

/** The mirror's node is cut off and forced twice, while the primary goes on with quorum. */
export async function forceBoth(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent(pvc)
  await whileCutOff(cluster, peer, async () => {
    await append(cluster, 'alone')
    for (let round = 0; round < 2; round++) await volumesOn(cluster, peer, `promote default/${pvc} --force --yes`)
  })
  assert.deepEqual(await cluster.untilCurrent(pvc), { primary: peer, peer: primary })
  assert.doesNotMatch(await append(cluster, 'forced'), /alone/)
  const described = await cluster.server.ask('volumes', 'describe', `default/${pvc}`)
  const [version] = /diverged-[\w.-]+/.exec(described)!
  await volumesOn(cluster, peer, `clone default/${pvc} --diverged ${version} --to lost`)
  assert.match(await append(cluster, 'found', 'lost'), /alone found$/)
  await cluster.server.ask('volumes', 'purge', `default/${pvc}`, '--diverged', version)
  return described
}

/** A Service has the mirror's port on both nodes, and their firewalls have been reloaded. */
export async function sharePort(cluster: MirrorCluster): Promise<string> {
  const { server } = cluster
  const { peer } = await cluster.untilCurrent(pvc)
  const port = mirrorPorts[0] + (await cluster.stateOf(pvc)).mirror!.slot
  const script = 'echo listening; nc -ll -p 8080 -e sh -c "echo connection >/proc/1/fd/1"'
  await create(server, scriptPod('web', script, { mounts: [], terminationGracePeriodSeconds: 1 }))
  try {
    await logged(server, 'web', /listening/)
    await server.kubectl(['label', 'pod/web', 'app=web'])
    await server.kubectl(['create', 'service', 'loadbalancer', 'web', `--tcp=${port}:8080`])
    for (const machine of Object.values(cluster.machines)) {
      await machine.output('nft flush ruleset')
      await cluster.until('the Service has its rules', async () =>
        (await machine.output('nft list ruleset')).includes('8080'),
      )
    }
    await whileCutOff(cluster, peer)
    const isDiverted = async () => (await server.kubectl(['logs', 'web'])).includes('connection')
    await cluster.until(
      'the mirror connects',
      async () => (await cluster.stateOf(pvc)).mirror?.state === 'current' || isDiverted(),
    )
    assert(!(await isDiverted()), "the pod got the mirror's connection")
    return await server.kubectl(['get', 'service/web'])
  } finally {
    await server.kubectl(['delete', 'pod/web', 'service/web', '--ignore-not-found'])
  }
}

/** The mirror's node returns with another address, and both nodes have a firewall that knows nothing of mirrors. */
export async function changeAddress(cluster: MirrorCluster): Promise<string> {
  const { peer } = await cluster.untilCurrent(pvc)
  const machine = cluster.machines[peer]!
  const chain = `type filter hook input priority 0; policy drop; ct state established accept; meta l4proto != tcp accept; tcp dport != ${mirrorPorts.join('-')} accept`
  for (const one of Object.values(cluster.machines))
    await one.output(`nft 'table inet filter { chain input { ${chain}; }; }'`)
  await whileCutOff(cluster, peer, () =>
    machine.output(`set -e -- $(ip route show default); ip -4 address flush dev $5
ip address add 192.168.7.20/24 dev $5; ip route add default via $3`),
  )
  await cluster.untilCurrent(pvc)
  return machine.output('ss -tn src 192.168.7.20')
}

export async function fillDisk(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent(pvc)
  const machine = cluster.machines[primary]!
  const file = `$(echo /var/lib/skein/worker/storage/.images/${await volumeName(cluster)}.*/mount/data)/full`
  await machine.run('fallocate -l 20G /root/filler; cat /dev/zero >/root/filler-rest')
  try {
    await whileCutOff(cluster, peer, () => machine.output(`echo full | dd of=${file} conv=fsync`, 90_000))
    return await machine.output('df /var/lib/skein')
  } finally {
    await machine.output('rm /root/filler*')
  }
}

/** As under systemd without --shutdown-grace-period: the agent is stopped while pods run, and then the network. */
export async function shutDownPrimary(cluster: MirrorCluster): Promise<string> {
  const { primary } = await cluster.untilCurrent(pvc)
  const machine = cluster.machines[primary]!
  const script = 'trap "echo saved >>/data/words; exit" TERM; echo running; while :; do sleep 1; done'
  const mounts = [{ name: pvc, mountPath: '/data' }]
  await create(cluster.server, scriptPod('till', script, { mounts, volumes: [claimed(pvc)] }))
  await logged(cluster.server, 'till', /running/)
  // The agent's parent would start it again.
  await machine.output(`printf '#!/bin/sh\\necho SystemState=stopping' >/usr/local/bin/systemctl; chmod +x /usr/local/bin/systemctl
agent=$(cat /run/agent.pid); kill -9 $(cut -d' ' -f4 /proc/$agent/stat); kill $agent
while [ -e /proc/$agent/exe ]; do sleep 1; done; rm /usr/local/bin/systemctl; sync /usr/local/bin`)
  const devices = await machine.output('cat /proc/drbd')
  await machine.powerOff()
  await cluster.powerOn(primary)
  await cluster.untilWhole()
  await cluster.server.kubectl(['delete', 'pod/till', '--ignore-not-found'], { timeoutMs: 600_000 })
  assert.doesNotMatch(devices, /ro:Primary/)
  await cluster.untilCurrent(pvc)
  assert.match(await append(cluster, 'rebooted'), /saved rebooted$/)
  return devices
}

/** Leaves the cluster with one machine. */
export async function uninstallPrimary(cluster: MirrorCluster): Promise<string> {
  const { primary, peer } = await cluster.untilCurrent(pvc)
  const machine = cluster.machines[primary]!
  await cluster.killAgent(primary)
  const printed = await machine.output('skein uninstall --data-dir /var/lib/skein', 600_000)
  const left = await machine.output(
    'cat /proc/drbd /sys/module/drbd/parameters/usermode_helper; losetup; nft list tables',
  )
  assert.doesNotMatch(left, /cs:|true|skein/)
  await cluster.server.ask('volumes', 'promote', `default/${pvc}`, '--to', peer, '--yes')
  assert.match(await append(cluster, 'uninstalled'), /^local converted/)
  return printed
}
