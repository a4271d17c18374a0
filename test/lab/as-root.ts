import { testIf } from './conditional.ts'
import { hasRoot } from './root.ts'

/** A single test that needs root, in a file whose other tests do not. */
export const testAsRoot: ReturnType<typeof testIf> = testIf(hasRoot, 'needs root')
