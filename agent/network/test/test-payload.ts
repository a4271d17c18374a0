import '../../../test/lab/needs-root.ts'
import { join } from 'node:path'
import { silentLogger } from '../../../mesh/logger/logger.ts'
import { openPayload, type Payload } from '../../payload/payload.ts'

/** The payload of the last build, unpacked once for all tests that need the nft which nodes use. */
export const testPayload = (): Promise<Payload> =>
  openPayload({ directory: join(import.meta.dir, '../../../dist/test-payload'), log: silentLogger })
