const volumes = 'agent/feature/data/volumes'

// biome-ignore format: a table
export const modeMutations = [
  { name: 'a primary writes without DRBD while its peer counts as current', scene: 'mode-class-mirrored', violates: 'loss within maxLoss',
    file: `${volumes}/mirror/layer.ts`, from: 'await this.primary.giveUpPeer(disk)', to: 'void 0',
    also: { file: `${volumes}/holder/primary-mode.ts`, from: 'trustsPeer(held.volume.status)', to: 'false' } },
  { name: "DRBD's metadata survives a plain mount", scene: 'mode-class-mirrored', violates: 'loss within maxLoss',
    file: `${volumes}/mirror/layer.ts`, from: '{ discarded }', to: 'note' },
  { name: 'the guards follow the mode that main has seen', scene: 'mode-during-cut', violates: 'one writer',
    file: 'agent/feature/sites/fencing/guarded-pods.ts', from: "volume?.spec.mode === 'copied'", to: 'volume && !volume.status.mirror' },
  { name: 'the only copy is deleted before the resync', scene: 'mode-primary-dies-in-resync', violates: 'the old copy returns',
    file: `${volumes}/holder/image-steps.ts`, from: "held.giveUp('setAside')", to: "held.giveUp('remove')" },
]
