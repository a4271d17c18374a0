const volumes = 'agent/feature/data/volumes'

// biome-ignore format: a table
export const mirrorMutations = [
  { name: 'the only copy is deleted before the resync', scene: 'mirror-from-copy-primary-dies', violates: 'the old copy is kept',
    file: `${volumes}/holder/image-steps.ts`, from: "held.giveUp('setAside')", to: "held.giveUp('remove')" },
  { name: 'a disk that went back in time keeps its identity', scene: 'mirror-standby-rolled-back', violates: 'loss within maxLoss',
    file: `${volumes}/holder/volume-holder.ts`, from: 'await this.layer?.distrust()', to: 'void 0' },
  { name: 'a primary that went back in time does not give way', scene: 'mirror-primary-rolled-back', violates: 'loss within maxLoss',
    file: `${volumes}/holder/start-check.ts`, from: 'await held.layer?.giveWay()', to: 'void 0' },
  { name: 'an overruled standby is overwritten', scene: 'mirror-alone-rolled-back', violates: 'writes that were given up are kept',
    file: `${volumes}/mirror/standby.ts`, from: 'hasDiverged(state, status.header, offer)', to: 'false' },
  { name: 'a standby shuts down without leaving', scene: 'mirror-leave-without-quorum', violates: 'the primary continues alone',
    file: `${volumes}/mirror/layer.ts`, from: "side.request('leave', {})", to: 'true' },
  { name: 'a standby that has left connects again', scene: 'mirror-slow-leave', violates: 'the primary continues alone',
    file: `${volumes}/mirror/layer.ts`, from: 'this.standby.isLeaving = true', to: '' },
  { name: 'a standby does not report its waiver, and forgets it when it is promoted', scene: 'mirror-failover-after-waiver', violates: 'loss within maxLoss',
    file: `${volumes}/mirror/mirrored-volume.ts`, from: '{ hasWaived: true }', to: '{}',
    also: { file: `${volumes}/mirror/decisions.ts`, from: '!hasWaived(note) ||', to: 'true ||' } },
  { name: 'a pod keeps its guard although its volume cannot fail over', scene: 'mirror-waived-standby-dies', violates: 'the primary continues alone',
    file: 'agent/feature/sites/fencing/start.ts', from: 'server.releasePods()', to: '' },
  { name: 'a waiver ends before the pod has its guard back', scene: 'mirror-cable-pulled-after-waiver', violates: 'one writer',
    file: `${volumes}/mirror/waiver.ts`, from: 'node.isUnguarded?.(pod)', to: 'false' },
  { name: 'a failed volume is closed before its pods are killed', scene: 'mirror-disk-error-while-alone', violates: 'no I/O error reaches a pod',
    file: `${volumes}/mirror/primary.ts`, from: 'void succeeds(side.held.killUsers())', to: '' },
  { name: 'a new agent counts the findings of a check again', scene: 'mirror-weekly-check', violates: 'each finding counts once',
    file: `${volumes}/mirror/weekly-check.ts`, from: '? saved : found', to: '? found : found' },
]
