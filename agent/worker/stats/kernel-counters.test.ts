import { afterAll, expect, test } from 'bun:test'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CgroupFiles } from './kernel-counters.ts'

const root = mkdtempSync(join(tmpdir(), 'skein-counts-'))
afterAll(() => rmSync(root, { recursive: true }))

const written = {
  1: {
    'cpuacct.usage': '2500000000\n',
    'cpu.stat': 'nr_periods 40\nnr_throttled 3\nthrottled_time 500000000\n',
    'memory.usage_in_bytes': '900\n',
    'memory.stat':
      'cache 1\nrss 1\ntotal_cache 300\ntotal_rss_huge 1\ntotal_rss 500\ntotal_swap 7\ntotal_inactive_file 200\n',
    'memory.oom_control': 'oom_kill_disable 0\nunder_oom 0\noom_kill 2\n',
    'blkio.throttle.io_serviced_recursive': '8:0 Read 4\n8:0 Write 5\n8:0 Total 9\nTotal 9\n',
    'blkio.throttle.io_service_bytes_recursive': '8:0 Read 40\n8:0 Write 50\n8:0 Total 90\nTotal 90\n',
  },
  2: {
    'cpu.stat': 'usage_usec 2500000\nuser_usec 1\nnr_periods 40\nnr_throttled 3\nthrottled_usec 500000\n',
    'memory.current': '900\n',
    'memory.swap.current': '7\n',
    'memory.stat': 'anon 500\nfile 300\nfile_mapped 1\ninactive_anon 1\ninactive_file 200\n',
    'memory.events': 'low 0\noom 9\noom_kill 2\n',
    'io.stat': '7:1 \n8:0 rbytes=40 wbytes=50 rios=4 wios=5 dbytes=0 dios=0\n',
  },
}

test.each([1, 2] as const)('the files of version %d tell the same, and nothing of what is gone', async (version) => {
  const path = '/pod/cri-containerd-ab12.scope'
  for (const [name, text] of Object.entries(written[version])) {
    await Bun.write(join(root, version === 1 ? name.split('.')[0]! : '', path, name), text)
  }
  const files = new CgroupFiles(version, root)
  expect([files.find('/pod', 'ab12'), files.find('/gone', 'ab12')]).toEqual([path, undefined])
  expect(files.counts(path)).toEqual({
    cpuSeconds: 2.5,
    periods: 40,
    throttledPeriods: 3,
    throttledSeconds: 0.5,
    oomKills: 2,
    usageBytes: 900,
    workingSetBytes: 700,
    rssBytes: 500,
    cacheBytes: 300,
    swapBytes: 7,
    disks: [{ device: '8:0', reads: 4, writes: 5, readBytes: 40, writtenBytes: 50 }],
  })
  expect(files.counts('/gone')).toEqual({ disks: [] })
})
