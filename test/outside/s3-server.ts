/** SeaweedFS's S3 server, which verifies signatures. It comes from conda-forge, because Debian has no small S3 server. */
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/debian/fetch.ts'
import { output } from '../lab/command.ts'
import type { Destination, OutsideHost } from './outside-host.ts'

const release = '4.18'

async function weedProgram(): Promise<string> {
  if (process.env.SKEIN_WEED) return process.env.SKEIN_WEED
  const prefix = cacheDirectory(`seaweedfs-${release}`)
  const weed = join(prefix, 'bin/weed')
  if (existsSync(weed)) return weed
  if (Bun.which('micromamba') === null) {
    throw new Error(`this test needs SeaweedFS ${release}: install micromamba, or set SKEIN_WEED to the program weed`)
  }
  const channel = ['--override-channels', '--channel', 'conda-forge']
  await output(['micromamba', 'create', '--yes', '--prefix', prefix, ...channel, `seaweedfs=${release}`], {
    timeoutMs: 600_000,
  })
  return weed
}

/** Serves the empty bucket `backups` on port 8333. Port 8888 lists its files below `/buckets/backups/`. */
export async function serveS3(outside: OutsideHost): Promise<Destination> {
  const identity = {
    name: 'shop',
    credentials: [{ accessKey: 'shop', secretKey: 'hush-s3' }],
    actions: ['Admin', 'Read', 'Write', 'List'],
  }
  mkdirSync(outside.path('weed'))
  await outside.serve(8333, [
    await weedProgram(),
    'server',
    `-ip=${outside.address}`,
    `-dir=${outside.path('weed')}`,
    '-master.telemetry=false',
    '-master.volumeSizeLimitMB=100',
    '-volume.max=30',
    '-s3',
    `-s3.config=${outside.write('s3.json', JSON.stringify({ identities: [identity] }))}`,
    ...['s3', 'filer'].map((name) => `-${name}.localSocket=${outside.path(`${name}.sock`)}`),
  ])
  const bucket = await outside.curl('--fail', '-X', 'POST', `http://${outside.address}:8888/buckets/backups/`)
  if (bucket.exitCode !== 0) throw new Error(`cannot create the bucket: ${bucket.stderr}`)
  return {
    url: 's3://backups/shop',
    credentials: `AWS_ENDPOINT_URL=http://${outside.address}:8333\nAWS_ACCESS_KEY_ID=shop\nAWS_SECRET_ACCESS_KEY=hush-s3\n`,
  }
}
