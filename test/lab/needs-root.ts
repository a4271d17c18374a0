/**
 * Import this module to declare that a test file or a test helper needs root, or the executable or container runtime in dist/.
 * `scripts/test quick` leaves out every test file that imports it, directly or through a helper.
 */
import { hasRoot } from './root.ts'

if (!hasRoot)
  throw new Error('this needs root: run it with sudo, or run `scripts/test quick` for the tests that need none')
