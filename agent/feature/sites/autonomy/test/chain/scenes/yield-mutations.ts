const fencing = 'agent/feature/sites/fencing'
const [decisions, late, result] = [`${fencing}/yield/decisions.ts`, 'a yield in time', 'the documented result']

// biome-ignore format: a table
export const yieldMutations = [
  { name: 'a guard on a dead disk renews for ever', scene: 'yield-disk/copied', violates: late,
    file: `${fencing}/protocol/exchange.ts`, from: 'this.yielded.includes(name)', to: 'false' },
  { name: 'a yielding server lifts its fence', scene: 'yield-runtime/mirrored', violates: late,
    file: `${fencing}/protocol/confirmation.ts`, from: 'server.hasFault', to: 'false' },
  { name: 'a leader whose disk hangs keeps leading', scene: 'yield-hung-leader/copied', violates: late,
    file: 'mesh/site-log/replica.ts', from: 'hungWriteMs = 15_000', to: 'hungWriteMs = 1e9' },
  { name: 'a failover waits for a failed disk to reboot', scene: 'yield-hung-leader/copied', violates: late,
    file: 'agent/feature/data/volumes/decision/loss.ts', from: 'primary.hasFailedDisk', to: 'false' },
  { name: 'an agent without a disk keeps leading its branch', scene: 'yield-during-cut/copied', violates: late,
    file: `${fencing}/yield/start.ts`, from: 'return void machine.exit()', to: '' },
  { name: 'any gap keeps a database on a dead disk', scene: 'yield-despite-gap/copied', violates: late,
    file: 'agent/feature/sites/sites/check/standby.ts', from: 'return hasFailedDisk', to: 'return false' },
  { name: 'a slow disk counts as hung', scene: 'yield-not-slow-disk/copied', violates: result,
    file: `${fencing}/protocol/fault.ts`, from: 'progress === before?.progress', to: 'true' },
  { name: 'a slow boot counts as a fault', scene: 'yield-not-slow-boot/mirrored', violates: result,
    file: `${fencing}/yield/own-pods.ts`, from: "state === 'failed'", to: 'true' },
  { name: 'a pod counts as down without its runtime', scene: 'yield-not-running-pod/mirrored', violates: result,
    file: `${fencing}/yield/own-pods.ts`, from: '? hasContainer(uid)', to: '? false' },
  { name: 'a standby that cannot serve accepts a yield', scene: 'yield-not-without-image/copied', violates: 'a warning',
    file: `${fencing}/yield/start.ts`, from: 'if (obstacle) return obstacle', to: '' },
  { name: 'a yield tries no handover', scene: 'yield-network/copied', violates: 'a handover',
    file: 'agent/feature/data/volumes/shutdown/yield-handover.ts', from: 'this.host.plan()', to: '[]' },
  { name: 'servers yield back and forth', scene: 'yield-once/copied', violates: 'one yield in ten minutes',
    file: decisions, from: 'blocks(recent)', to: 'false' },
]
