/** Gets what the quick start needs from Debian. It runs while the container runtime compiles. */

import { makeImages } from '../../test/fixtures/images/make.ts'
import { images } from '../../test/lab/main-job.ts'
import { withSharedIndexes } from '../debian/suite.ts'
import { fetchDebianParts } from '../payload/pack.ts'
import type { Target } from '../payload/packages.ts'

withSharedIndexes(() => {
  fetchDebianParts(`linux-${process.arch}` as Target, false)
  makeImages(images)
})
