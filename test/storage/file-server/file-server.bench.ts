/**
 * The file server of shared volumes compared with the kernel's NFS server, on the same two hosts and the same ext4.
 * The argument is the number of alternating pairs. A ratio is the median of the pairs.
 */
import '../../lab/needs-root.ts'
import { quantile } from '../../../scripts/benchmark/quantile.ts'
import { FileServerLab } from './file-server-lab.ts'

const pairs = Number(process.argv[2] ?? 5)
const [megabytes, files] = [64, 200]
const eachFile = (perl: string) => `perl -e 'for (1..${files}) { ${perl} or die $! }'`
/** Each starts with an empty cache on the client. */
const workloads = [
  { name: 'write MB/s', count: megabytes, script: `dd if=/dev/zero of=large bs=1M count=${megabytes} conv=fsync` },
  { name: 'read MB/s', count: megabytes, script: 'dd if=large of=/dev/null bs=1M' },
  {
    name: 'files written/s',
    count: files,
    script: eachFile('open(F, ">", $_) and syswrite(F, "x" x 4096) and close F'),
  },
  { name: 'files read/s', count: files, script: eachFile('open(F, "<", $_) and sysread(F, $text, 4096) and close F') },
  { name: 'files removed/s', count: files, script: eachFile('unlink') },
]

const lab = new FileServerLab()

async function rateOf({ count, script }: (typeof workloads)[number], folder: string): Promise<number> {
  const elapsedNs = await lab.machines[1]!.output(`set -e; mkdir -p ${folder}; cd ${folder}
    echo 3 > /proc/sys/vm/drop_caches
    start=$(date +%s%N); ${script} 2>/errors; echo $(($(date +%s%N) - start))`)
  return (count * 1e9) / Number(elapsedNs)
}

try {
  // User-Mode Linux would slow the system calls of only one of the servers.
  await lab.open(1, { qemu: {} })
  await lab.createImage('a', '2G')
  await lab.server.output(`set -e; mkdir /a/kernel
    mkdir -p /run/rpcbind; modprobe nfsd; mount -t nfsd nfsd /proc/fs/nfsd
    exportfs -o rw,sync,no_root_squash,no_subtree_check,fsid=0 '*:/a/kernel'
    (rpcbind; rpc.mountd; rpc.nfsd --grace-time 10 --lease-time 10 16) >/dev/null 2>&1`)
  await lab.serve('a')
  await lab.mount(lab.machines[1]!, '/own')
  await lab.mount(lab.machines[1]!, '/kernel', 2049, '/')
  // This waits for the end of the grace period.
  await lab.machines[1]!.output('touch /own/first /kernel/first')
  const idleMb = await lab.residentMb()
  const rates = workloads.map(() => ({ own: [] as number[], kernel: [] as number[] }))
  for (let pair = 0; pair < pairs; pair++) {
    const order = pair % 2 ? (['own', 'kernel'] as const) : (['kernel', 'own'] as const)
    for (const [index, workload] of workloads.entries())
      for (const server of order) rates[index]![server].push(await rateOf(workload, `/${server}/${pair}`))
  }
  const figures = rates.map(({ own, kernel }, index) => {
    const ratios = own.map((rate, pair) => rate / kernel[pair]!)
    const [low, median, high] = [0, 0.5, 1].map((share) => quantile(ratios, share).toFixed(2))
    const { name } = workloads[index]!
    console.log(
      `${name}: ${quantile(own, 0.5).toFixed(0)}, kernel ${quantile(kernel, 0.5).toFixed(0)}, ratios ${low} to ${high}`,
    )
    return `${name} ratio ${median}`
  })
  console.log(`file-server: ${figures.join(', ')}, idle MB ${idleMb}, MB after the load ${await lab.residentMb()}`)
} finally {
  await lab.remove()
}
