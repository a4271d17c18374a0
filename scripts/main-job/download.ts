/** Creates the images that the demo and its test run. */

import { makeImages } from '../../test/fixtures/images/make.ts'
import { tillImages } from '../../test/lab/sites/till.ts'

try {
  makeImages(tillImages)
} catch (error) {
  console.error(`cannot create the demo's images: ${(error as Error).message}`)
  process.exit(1)
}
