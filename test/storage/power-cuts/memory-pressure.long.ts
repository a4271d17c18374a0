/**
 * Sustained writes on a real host with 1 GB of memory, beside a cgroup that keeps exhausting it. The kernel then has to
 * write dirty pages through the mirror process to free memory, which must neither stall nor kill that process.
 *
 *     SKEIN_MINUTES=60 scripts/test --long power-cuts/memory-pressure
 */
import '../../lab/needs-root.ts'
import { expect, test } from 'bun:test'
import { createRealHosts } from './real-host.ts'
import type { Server } from './server.ts'
import { Volume } from './volume.ts'
import { Sqlite, Workload } from './workloads.ts'

const minutes = Number(process.env.SKEIN_MINUTES ?? 5)

/**
 * Like a BestEffort pod with a leak. It slows down near the end, so that memory is short for most of the time. It calls
 * mmap with MAP_POPULATE, because page faults are slow in User-Mode Linux.
 */
const exhaustMemory = `mkdir /sys/fs/cgroup/leak; echo +memory >/sys/fs/cgroup/cgroup.subtree_control
while :; do
  choom -n 1000 -- perl -e '
    open my $cgroup, ">", "/sys/fs/cgroup/leak/cgroup.procs" or die; print $cgroup $$; close $cgroup or die;
    for (my $step = 64 << 20; ; ) {
      syscall 9, 0, $step, 3, 0x8022, -1, 0;
      open my $info, "<", "/proc/meminfo"; my ($availableKib) = join("", <$info>) =~ /MemAvailable: +(\\d+)/;
      next if $availableKib > 200_000;
      $step = 4 << 20;
      sleep 1;
    }'
done 2>/dev/null`

/** Writes without a flush, so that the volume always has dirty pages. fio reads each pass back and verifies it. */
class BufferedWriter extends Workload {
  readonly name = 'fio'

  async create(): Promise<void> {}
  async verify(): Promise<void> {}

  protected async write(server: Server): Promise<void> {
    const job = `--name=bulk --filename=${server.mountPoint}/bulk --size=128M --bs=256k --rw=randwrite --rate=,2M`
    const options = '--thread --verify=crc32c --verify_fatal=1 --verify_state_save=0 --output=/dev/null'
    while ((await this.spawn(server, `exec fio ${options} ${job} --randseed=${this.acknowledged + 1}`).exited) === 0)
      this.acknowledge(1)
  }
}

test(
  'a host whose memory is exhausted keeps committing, and loses nothing',
  async () => {
    await using cleanup = new AsyncDisposableStack()
    const [sqlite, bulk] = [new Sqlite(200), new BufferedWriter()]
    const hosts = await createRealHosts(cleanup, 1024)
    const volume = await Volume.create(hosts, { filesystem: 'ext4', sizeMb: 512, workloads: [sqlite, bulk] })
    await volume.connect()
    await volume.untilInSync()
    await volume.startWorkloads()

    const { primary } = volume
    const pid = await primary.call('pid')
    Bun.spawn(primary.shell(exhaustMemory))
    let [longestPauseMs, kills] = [0, 0]
    for (const endMs = performance.now() + minutes * 60_000; performance.now() < endMs;) {
      const pass = bulk.untilProgress(1)
      // If SQLite fails first, an unhandled rejection would interrupt the clean-up.
      pass.catch(() => {})
      while (Bun.peek.status(pass) === 'pending') {
        const startMs = performance.now()
        await sqlite.untilProgress(1)
        longestPauseMs = Math.max(longestPauseMs, performance.now() - startMs)
      }
      await pass
      const usage = await primary.output(`cat /sys/fs/cgroup/leak/memory.events /proc/${pid}/status`)
      const field = (name: string): number => Number(new RegExp(`^${name}\\s+(\\d+)`, 'm').exec(usage)![1])
      kills = field('oom_kill')
      const progress = `${sqlite.acknowledged} commits, ${bulk.acknowledged} passes of 128 MiB, ${kills} OOM kills`
      const costs = `longest pause ${Math.round(longestPauseMs)} ms, mirror process ${field('RssAnon:')} KiB`
      console.log(
        `${Math.round(performance.now() / 1000)} s: ${progress}; ${costs}; ${(await primary.call('status'))?.link}`,
      )
    }
    expect(kills).toBeGreaterThan(0)
    await volume.verifyStandby()
  },
  24 * 3600_000,
)
