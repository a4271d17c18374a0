/** Gets what the quick start needs from Debian. It runs while the container runtime compiles. */

import { makeImages } from '../../test/fixtures/images/make.ts'
import { images } from '../../test/lab/main-job.ts'
import { cgoEnvironment } from '../payload/c-toolchain.ts'
import { fetchDebianParts } from '../payload/pack.ts'
import { hostTarget } from '../payload/packages.ts'

cgoEnvironment(hostTarget)
fetchDebianParts(hostTarget)
makeImages(images)
