/** Each case begins and ends with a current mirror. */
import { strict as assert } from 'node:assert'
import { randomBytes } from 'node:crypto'
import { readFileSync, statfsSync, writeFileSync } from 'node:fs'
import { beginHandover, cancelHandover, completeHandover } from '../../decision/handover.ts'
import { withPrimary } from '../../decision/primary-change.ts'
import { setAsideImage } from '../../image/set-aside.ts'
import type { MirrorScene } from './scene.ts'
import { type SceneNode, scenePrograms, shell } from './scene-node.ts'

const trashedAt = '2030-01-01T00:00:00Z'

/** Resolves when the write is acknowledged. */
const write = (node: SceneNode, text: string): Promise<string> =>
  shell(
    `echo $$ >${node.cgroup}/cgroup.procs; printf ${text} | dd of=${node.dataPath}/file conv=fsync,notrunc,sync bs=16`,
  )

const read = (folder: string): string => readFileSync(`${folder}/file`, 'utf8').replaceAll('\0', '')

async function expectServed(scene: MirrorScene, node: SceneNode, text: string): Promise<void> {
  await scene.until(`${node.name} serves the volume`, () => scene.primary === node && node.isServing)
  assert.equal(read(node.dataPath), text)
}

const untilFrozen = (scene: MirrorScene): Promise<void> =>
  scene.until('the primary is frozen', () => scene.primary.mirror?.state === 'frozen')

async function handOver(scene: MirrorScene): Promise<void> {
  scene.store({ status: beginHandover(scene.state, 'mirrored', scene.peer.name)! })
  await scene.until('it is flushed', () => scene.state.handover?.flushed === true)
  scene.store({ status: completeHandover(scene.state)! })
}

export const cases: Record<string, (scene: MirrorScene, primary: SceneNode, peer: SceneNode) => Promise<void>> = {
  async 'a handover needs no resync'(scene, primary, peer) {
    const { fencings } = scene.state.mirror!
    await write(primary, 'handed')
    await handOver(scene)
    await expectServed(scene, peer, 'handed')
    assert.equal(scene.state.mirror!.fencings, fencings)
  },

  async 'a write without the peer waits for the fencing'(scene, primary, peer) {
    await peer.setCable('pulled')
    await write(primary, 'alone')
    assert.equal(scene.state.mirror!.state, 'outdated')
    await peer.setCable('plugged')
  },

  async 'a finished resync survives a power cut'(scene, primary, peer) {
    await peer.setCable('pulled')
    await write(primary, 'resynced')
    // Any later flush by the filesystem would hide the fault.
    await shell(`sync -f ${primary.dataPath}`)
    await peer.setCable('plugged')
    await scene.untilCurrent()
    scene.hasQuorum = false
    await Promise.all([primary.powerOff(), peer.powerOff()])
    scene.hasQuorum = true
    await peer.powerOn()
    await scene.failOver()
    await expectServed(scene, peer, 'resynced')
    await primary.powerOn()
  },

  async 'an older disk of the primary gives way to the mirror'(scene, primary, peer) {
    await write(primary, 'older')
    const rollBack = await primary.snapshotDisk()
    await write(primary, 'newer')
    await primary.powerOff()
    await rollBack()
    await primary.powerOn()
    await scene.untilServed()
    assert.equal(read(scene.primary.dataPath), 'newer')
    await scene.untilCurrent()
    await handOver(scene)
    await expectServed(scene, primary, 'newer')
    assert.equal(scene.peer, peer)
  },

  async 'an older disk of the peer gets the writes that it has forgotten'(scene, primary, peer) {
    const rollBack = await peer.snapshotDisk()
    // btrfs would keep a small file in metadata, which the next write copies.
    const forgotten = randomBytes(2 ** 16)
    writeFileSync(`${primary.dataPath}/other`, forgotten, { flush: true })
    await peer.powerOff()
    await write(primary, 'alone')
    await rollBack()
    await peer.powerOn()
    await scene.untilCurrent()
    await handOver(scene)
    await expectServed(scene, peer, 'alone')
    assert(readFileSync(`${peer.dataPath}/other`).equals(forgotten))
  },

  async 'a frozen primary is demoted without acknowledging'(scene, primary, peer) {
    await write(primary, 'before')
    await primary.setCable('pulled')
    const refused = assert.rejects(write(primary, 'frozen'))
    await untilFrozen(scene)
    // One kernel cannot mount both.
    await peer.stopAgent()
    scene.store({
      status: { ...withPrimary(scene.state, peer.name, scene.state.epoch + 1), promotion: { from: primary.name } },
    })
    primary.isCut = false
    primary.catchUp()
    primary.isCut = true
    await refused
    await scene.until('it is unmounted', () => !primary.images.get('v')!.isMounted)
    await peer.startAgent()
    await expectServed(scene, peer, 'before')
    await primary.setCable('plugged')
  },

  async 'a handover that loses its peer is fenced'(scene, primary, peer) {
    await write(primary, 'stayed')
    await primary.stopAgent()
    await peer.stopAgent()
    await primary.startAgent()
    scene.store({ status: beginHandover(scene.state, 'mirrored', peer.name)! })
    await scene.until('it is unmounted', () => !primary.images.get('v')!.isMounted)
    await peer.setCable('pulled')
    await scene.until('it is outdated', () => scene.state.mirror!.state === 'outdated')
    scene.store({ status: cancelHandover(scene.state)! })
    await expectServed(scene, primary, 'stayed')
    await peer.setCable('plugged')
    await peer.startAgent()
  },

  async 'writes need no agent'(_scene, primary, peer) {
    for (const node of [primary, peer]) await node.stopAgent()
    await write(primary, 'unattended')
    for (const node of [primary, peer]) await node.startAgent()
  },

  async 'a peer that shuts down needs no quorum, and declines a failover'(scene, primary, peer) {
    scene.hasQuorum = false
    await peer.volume!.shutDown()
    await write(primary, 'outdating')
    for (const node of [peer, primary]) await node.powerOff()
    scene.hasQuorum = true
    scene.store({
      status: { ...withPrimary(scene.state, peer.name, scene.state.epoch + 1), promotion: { from: primary.name } },
    })
    for (const node of [peer, primary]) await node.powerOn()
    await expectServed(scene, primary, 'outdating')
  },

  async 'a primary that shuts down leaves its peer current'(scene, primary, peer) {
    await Bun.write(`${primary.dataPath}/file`, 'saved')
    await primary.volume!.shutDown()
    await primary.powerOff()
    await scene.failOver()
    await expectServed(scene, peer, 'saved')
    await primary.powerOn()
  },

  async 'both shut down, and start without quorum'(scene, primary, peer) {
    for (const order of [
      [primary, peer],
      [peer, primary],
    ]) {
      await write(primary, order[0]!.name)
      scene.hasQuorum = false
      for (const node of order) await node.volume!.shutDown()
      for (const node of order) await node.powerOff()
      for (const node of order) await node.powerOn()
      await expectServed(scene, primary, order[0]!.name)
      await scene.untilCurrent()
    }
  },

  async "another program's device is left alone"(scene, _primary, peer) {
    const image = peer.images.get('v')!
    const minor = (await image.attach()).slice('/dev/loop'.length)
    const { drbdsetup } = scenePrograms
    await peer.stopAgent()
    await shell(`${drbdsetup} down skein-${minor}; ${drbdsetup} new-resource r0; ${drbdsetup} new-minor r0 ${minor} 0
${drbdsetup} connect r0 ipv4:127.0.2.1:7788 ipv4:127.0.2.2:7788 --protocol=C`)
    await peer.startAgent()
    await scene.until('it reports an error', async () => (await peer.report())?.error !== undefined)
    assert.match((await peer.report())!.error!, /another program uses/)
    await shell(`${drbdsetup} down r0`)
  },

  async 'a frozen primary goes on without quorum when its peer has rebooted'(scene, primary, peer) {
    scene.hasQuorum = false
    await peer.powerOff()
    const written = write(primary, 'waited')
    await untilFrozen(scene)
    await peer.powerOn()
    await written
    await scene.untilCurrent()
  },

  async 'both reboot without quorum'(scene, primary, peer) {
    await write(primary, 'rebooted')
    scene.hasQuorum = false
    await Promise.all([primary.powerOff(), peer.powerOff()])
    for (const node of [primary, peer]) await node.powerOn()
    await expectServed(scene, primary, 'rebooted')
  },

  async 'it grows while mounted, and keeps its size after a failover'(scene, primary, peer) {
    const sizeBytes = scene.volume.spec.sizeBytes + 2 ** 25
    const before = statfsSync(primary.dataPath).blocks
    scene.store({ spec: { ...scene.volume.spec, sizeBytes } })
    await scene.until('it has grown', () => scene.state.capacityBytes === sizeBytes)
    await write(primary, 'grown')
    await primary.powerOff()
    await scene.failOver()
    await expectServed(scene, peer, 'grown')
    assert(statfsSync(peer.dataPath).blocks > before)
    await primary.powerOn()
  },

  async 'a growth that only the peer has begun waits for the former primary'(scene, primary, peer) {
    const sizeBytes = scene.volume.spec.sizeBytes + 2 ** 25
    await write(primary, 'growing')
    await primary.volume!.shutDown()
    scene.store({ spec: { ...scene.volume.spec, sizeBytes } })
    await scene.until('the peer has grown', async () => (await peer.report())?.capacityBytes === sizeBytes)
    await primary.powerOff()
    await scene.failOver()
    await expectServed(scene, peer, 'growing')
    await write(peer, 'waiting')
    assert.doesNotMatch((await peer.report())?.error ?? '', /grown/)
    await primary.powerOn()
    await scene.until('it has grown', () => scene.state.capacityBytes === sizeBytes)
  },

  async 'both versions are kept if both nodes were forced'(scene, primary, peer) {
    await assert.rejects(peer.volume!.force(), /connected/)
    scene.hasQuorum = false
    await primary.setCable('pulled')
    const written = write(primary, 'left')
    await untilFrozen(scene)
    await primary.volume!.force()
    await written
    await primary.powerOff()
    await scene.until('the peer is alone', () => peer.mirror?.state === 'disconnected')
    await peer.volume!.force()
    await scene.until('the peer serves', () => peer.isServing)
    await write(peer, 'right')
    scene.hasQuorum = true
    await expectServed(scene, peer, 'right')
    await primary.powerOn()
    await scene.untilCurrent()
    // In one kernel, the kept image can be opened only while the other node has not mounted the volume.
    await peer.powerOff()
    await primary.stopAgent()
    await primary.startAgent()
    await scene.until('the version is reported', async () => (await primary.report())?.diverged !== undefined)
    await scene.failOver()
    await expectServed(scene, primary, 'right')
    const { snapshot } = (await primary.report())!.diverged![0]!
    const kept = setAsideImage(primary.images, 'v', snapshot)!
    await kept.mount()
    assert.equal(read((await kept.snapshots())[0]!.path), 'left')
    await primary.images.remove(kept.record.volume)
    await peer.powerOn()
  },

  async 'a disk error of the peer outdates it'(scene, primary, peer) {
    peer.failDisk()
    await write(primary, 'degraded')
    await scene.until('it is outdated', () => scene.state.mirror!.state === 'outdated')
    await peer.powerOff()
    await peer.powerOn()
  },

  async 'the peer is replaced'(scene, primary, peer) {
    const spare = scene.nodes.find((node) => node !== primary && node !== peer)!
    await spare.install()
    await write(primary, 'replaced')
    const mirror = { peer: spare.name, state: 'outdated', fencings: scene.state.mirror!.fencings + 1, slot: 0 } as const
    scene.store({ status: { ...scene.state, mirror, retiring: [peer.name] } })
    await scene.until('the former peer has no image', () => peer.images.list().length === 0)
    await handOver(scene)
    await expectServed(scene, spare, 'replaced')
  },

  async 'kept data: an older disk of the primary does not overwrite an outdated mirror'(scene, primary, peer) {
    await write(primary, 'older')
    const rollBack = await primary.snapshotDisk()
    await write(primary, 'newer')
    await peer.setCable('pulled')
    await write(primary, 'alone')
    await primary.powerOff()
    await rollBack()
    await peer.setCable('plugged')
    await primary.powerOn()
    await scene.until('the primary asks', async () =>
      /may have newer data: use/.test((await primary.report())?.error ?? ''),
    )
    await scene.failOver(true)
    await expectServed(scene, peer, 'newer')
    await scene.untilCurrent()
    await handOver(scene)
    await expectServed(scene, primary, 'newer')
  },

  async "kept data: a deleted volume survives its primary's full disk"(scene, primary, peer) {
    await write(primary, 'trashed')
    scene.store({ status: { ...scene.state, trashedAt } })
    await primary.giveWay()
    assert.deepEqual([primary.images.list().length, scene.state.purged], [0, undefined])
    scene.store({ status: { ...scene.state, trashedAt: undefined } })
    await scene.failOver()
    await expectServed(scene, peer, 'trashed')
  },

  async 'kept data: after a day in the trash, the primary is shelved'(scene, primary, peer) {
    await write(primary, 'shelved')
    scene.store({ status: { ...scene.state, trashedAt, trashAge: { trashedAt, seconds: 86_400 } } })
    const image = primary.images.get('v')!
    await scene.until('it is shelved', () => image.record.isTrimmed === true)
    assert(!image.isMounted)
    scene.store({ status: { ...scene.state, trashedAt: undefined, trashAge: undefined } })
    await scene.untilCurrent()
    await handOver(scene)
    await expectServed(scene, peer, 'shelved')
  },
}
