/** Gets everything that the quickstart needs except containerd, which compiles meanwhile. */

import { makeImages } from '../../test/fixtures/images/make.ts'
import { images } from '../../test/lab/main-job.ts'
import { tillImages } from '../../test/lab/sites/till.ts'
import { runtimeGoPins } from '../payload/go-pins.ts'
import { fetchPackages } from '../payload/pack.ts'
import { hostTarget } from '../payload/packages.ts'

try {
  makeImages([...images, ...tillImages])
  // Last, because by now Go's cache has the standard library from containerd's build.
  fetchPackages(hostTarget, runtimeGoPins.slice(1))
} catch (error) {
  console.error(`quickstart: ${(error as Error).message}`)
  process.exit(1)
}
