/** An S3 server that verifies signatures. It is compiled from the folder `s3`, because Debian has no small S3 server. */
import { join } from 'node:path'
import { cacheDirectory } from '../../scripts/inputs/cache.ts'
import { buildFlags } from '../../scripts/payload/go-programs.ts'
import { goToolchain } from '../../scripts/payload/go-toolchain.ts'
import { output } from '../lab/command.ts'
import type { Destination, OutsideHost } from './outside-host.ts'

async function s3Program(): Promise<string> {
  const { go, environment } = goToolchain()
  const program = cacheDirectory('s3-server')
  // With the flags of the bundled programs, Go has the standard library in its cache.
  await output([go, '-C', join(import.meta.dir, 's3'), 'build', ...buildFlags, '-o', program, '.'], {
    env: { ...environment, CGO_ENABLED: '0' },
    timeoutMs: 600_000,
  })
  return program
}

/** Serves the empty bucket `backups` on port 8333. */
export async function serveS3(outside: OutsideHost, scheme: 'http' | 'https' = 'http'): Promise<Destination> {
  const tls = scheme === 'https' ? [outside.path('tls.crt'), outside.path('tls.key')] : []
  await outside.serve(8333, [await s3Program(), `${outside.address}:8333`, 'shop', 'hush-s3', ...tls])
  return {
    url: 's3://backups/shop',
    credentials: `AWS_ENDPOINT_URL=${scheme}://${outside.address}:8333\nAWS_ACCESS_KEY_ID=shop\nAWS_SECRET_ACCESS_KEY=hush-s3\n`,
  }
}
