/** Runs the product's mirrors on the volume simulator's model of the mirror process. */

import type { CheckStatus, VolumeRequests, VolumeStatus } from '../../../../../../mesh/mirror/service/control.ts'
import type { HolderNeeds } from '../../../../data/volumes/holder/needs.ts'
import type { HolderPlugin } from '../../../../data/volumes/holder/plugin.ts'
import { hasPermit } from '../../../../data/volumes/mirror/decisions.ts'
import { MirroredVolume } from '../../../../data/volumes/mirror/mirrored-volume.ts'
import { mirrorCall } from '../../../../data/volumes/mirror/peer-rpc.ts'
import { mirrorPort } from '../../../../data/volumes/mirror/route.ts'
import { type MirrorNode, noteOf } from '../../../../data/volumes/mirror/side.ts'
import { ThirdVote } from '../../../../data/volumes/site/third-vote.ts'
import type { MirrorModel } from '../../../../data/volumes/test/simulator/mirror-model.ts'
import type { MemoryImage } from './images.ts'
import { after } from './process.ts'
import type { Server } from './server.ts'

/** If the primary has been alone. */
const resyncMs = 4000
/** A check takes one for each tick. */
export const regions = 100

type Request = { [Name in keyof VolumeRequests]: [Name, VolumeRequests[Name]] }[keyof VolumeRequests]

/** A server's mirror process. The shop has one volume. */
export class MirrorProcess {
  hasFuse = true
  /** A firewall drops the traffic to the mirrors' port. */
  isPortBlocked = false
  /** How long the agent needs to detach the loop device. */
  detachMs = 0
  /** As the agent sees it. */
  status: VolumeStatus | undefined
  /** The running agent's hooks. */
  volume: MirroredVolume | undefined
  check: CheckStatus | undefined
  /** The region at which each check was started or resumed. */
  readonly checks: number[] = []
  #timeoutAtMs: number | undefined
  #resyncedAtMs: number | undefined

  constructor(private readonly server: Server) {}

  get #image(): MemoryImage | undefined {
    return this.server.images.own
  }

  get model(): MirrorModel | undefined {
    return this.#image?.mirror
  }

  /** Whether I/O on the mounted volume would wait. */
  get isHolding(): boolean {
    return this.#image?.isMounted === true && this.model?.role === 'primary' && !this.#flushes()
  }

  /** Its pod then needs no guard, because no other server can get the volume. */
  get hasPermit(): boolean {
    const image = this.#image
    return image?.mirror.header !== undefined && hasPermit(image.mirror.header, noteOf(image as never))
  }

  get isPeerReachable(): boolean {
    const peer = this.model?.peer
    return (
      peer !== undefined && this.#reachable().some(({ images }) => images.list().some((one) => one.mirror === peer))
    )
  }

  kill(): void {
    this.server.world.note('mirror process killed', this.server.name)
    this.stop()
  }

  stop(): void {
    this.#close()
    this.#publish()
  }

  async request(...[name, parameters]: Request): Promise<void> {
    await Bun.sleep(1)
    const { model, server } = this
    if (!this.hasFuse) throw new Error('this machine lacks the kernel module fuse')
    if (!model) throw new Error('the image does not exist')
    try {
      if (name === 'openPrimary' || name === 'openStandby') await server.faults.access()
      if (name === 'openPrimary') model.openPrimary(parameters.epoch, parameters.isForced)
      else if (name === 'openStandby') model.openStandby()
      else if (name === 'accept') model.pair('standby', parameters)
      else if (name === 'connect') model.pair('primary', parameters)
      else if (name === 'disconnect') model.disconnect()
      else if (name === 'continueAlone') model.continueAlone(parameters)
      else if (name === 'leave') await this.#leave(model)
      else if (name === 'grow') await this.#grow(model, parameters.sizeBytes)
      else if (name === 'check') this.#startCheck(parameters.fromRegion)
      else if (name === 'clearIntents') server.world.note('write intents cleared', server.name)
      else if (name === 'close') {
        if (model.role === 'primary' && this.#image!.isMounted && server.volumeUsers.length > 0)
          server.world.fail('no I/O error reaches a pod', server.name)
        this.#close()
      }
    } finally {
      this.#publish()
      after(5, () => MirrorProcess.advance([server, ...server.others]))
    }
  }

  /** What the processes do without their agents. */
  static advance(servers: Server[]): void {
    const open = servers.map(({ mirror }) => mirror).filter(({ model }) => model?.role)
    for (const process of open) process.#watch()
    while (open.some((process) => process.#receive()));
    for (const process of open) process.#publish()
  }

  tick(): void {
    const { check, model } = this
    if (check && check.nextRegion < regions && model?.link === 'in-sync') check.nextRegion++
  }

  #flushes(): boolean {
    const { link, isServing } = this.model!
    return isServing && (link !== 'in-sync' || this.isPeerReachable)
  }

  #reachable(): Server[] {
    const { server } = this
    const isOpen = (other: Server): boolean => server.exchangesPacketsWith(other) && !other.mirror.isPortBlocked
    return this.isPortBlocked ? [] : server.others.filter(isOpen)
  }

  /** TCP gives a silent peer up after 3 to 4 s. */
  #watch(): void {
    const [model, nowMs] = [this.model!, this.server.world.clock.monotonicMs()]
    if (this.server.faults.disk === 'failed' && !model.stopReason) model.failDisk()
    const isSilent = model.peer && !this.isPeerReachable
    this.#timeoutAtMs = isSilent ? (this.#timeoutAtMs ?? nowMs + 3000 + 1000 * Math.random()) : undefined
    if (nowMs >= this.#timeoutAtMs!) model.hangUp()
    if (!model.isComparing) this.#resyncedAtMs = undefined
    if (model.peer) return
    for (const { mirror } of this.#reachable()) if (mirror.model) model.dial(mirror.model)
  }

  #receive(): boolean {
    const [model, nowMs] = [this.model!, this.server.world.clock.monotonicMs()]
    if (!this.isPeerReachable) return false
    const isBusy = model.isComparing && !model.header!.isConsistent && model.peer!.peer === model
    if (isBusy) this.#resyncedAtMs ??= nowMs + resyncMs
    if (isBusy && model.key && nowMs < this.#resyncedAtMs!) return false
    return model.receive()
  }

  async #leave(model: MirrorModel): Promise<void> {
    model.leave()
    MirrorProcess.advance([this.server, ...this.server.others])
    while (model.peer) await Bun.sleep(500)
    model.disconnect()
  }

  async #grow(model: MirrorModel, sizeBytes: number): Promise<void> {
    model.grow(sizeBytes)
    while (!model.flush(this.isPeerReachable)) {
      if (!model.role) throw new Error('the mirror is closed')
      await Bun.sleep(500)
    }
  }

  #startCheck(fromRegion: number): void {
    if (this.check && this.check.nextRegion < regions) return
    this.checks.push(fromRegion)
    this.check = { nextRegion: fromRegion, regions, repairedRegions: 0, damagedRegions: 0 }
  }

  #close(): void {
    const image = this.#image
    if (image?.isMounted && image.mirror.role) image.isBroken = true
    image?.mirror.close()
    this.check = undefined
  }

  #publish(): void {
    const { model, check, server } = this
    const status = model?.role && { ...model.status!, check: check && { ...check } }
    if (Bun.deepEquals(status, this.status)) return
    this.status = status
    server.inAgent(() => this.volume?.statusChanged())
  }
}

export function mirrorPlugin(server: Server, needs: HolderNeeds): HolderPlugin {
  const { name, images, links, mirror, faults, world } = server
  const node: MirrorNode = {
    name,
    images: images as never,
    obstacle: async () => (mirror.hasFuse ? undefined : 'this machine lacks the kernel module fuse'),
    attach: async () => {},
    status: () => mirror.status,
    request: (request, _, parameters) => mirror.request(...([request, parameters] as Request)),
    async createMetadata(_, image) {
      await faults.access()
      await images.write(() => mirror.model!.createMetadata({ ...image, imageId: crypto.randomUUID() }))
      return mirror.model!.header!
    },
    readHeader: () => faults.access().then(() => mirror.model!.header),
    async attachDevice() {
      const { role, header } = mirror.model!
      if (role !== 'primary') throw new Error('no mirror is mounted')
      images.own!.deviceBytes = header!.geometry.sizeBytes
      return 'loop'
    },
    async detachDevice() {
      if (mirror.detachMs > 0) await Bun.sleep(mirror.detachMs)
      if (images.own?.isMounted) world.fail('no errors', `${name} detaches a mounted device`)
    },
    ask: (peer, volume, message) => mirrorCall.ask(links as never, peer, { ...message, volume }),
    routeTo: async () => ({ local: '192.0.2.1', remote: '192.0.2.2', port: mirrorPort }),
    networkTo: () => undefined,
    thirdVote: new ThirdVote(needs),
    isUnguarded: (pod) => needs.podGates.hold(pod, true) !== undefined,
  }
  needs.podGates.staysHere = () => mirror.volume?.staysHere === true
  mirror.volume = undefined
  mirrorCall.serve(links as never, async (message, peer) => {
    if (!mirror.volume || mirror.volume.isStopped) throw new Error(`${name} holds no mirror`)
    return mirror.volume.answer(peer, message)
  })
  return {
    hold(held) {
      mirror.volume = new MirroredVolume(node, held)
      return mirror.volume
    },
  }
}
