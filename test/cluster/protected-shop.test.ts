import '../lab/needs-root.ts'
import { afterAll, test } from 'bun:test'
import { playSellingScene } from '../lab/sites/selling-scene.ts'
import { Shop, smallShop } from '../lab/sites/shop.ts'
import { Till, tillImages } from '../lab/sites/till.ts'

let shop: Shop
afterAll(() => shop?.close(), 120_000)

test("a cut-off shop sells again with its orders after the database's server has lost power", async () => {
  shop = await Shop.open('protected', { ...smallShop, images: tillImages })
  try {
    await shop.start()
    const till = new Till(shop)
    await till.install()
    await shop.useRouter()
    console.log((await playSellingScene(till)).figures)
  } catch (error) {
    console.error(await shop.describe())
    throw error
  }
}, 900_000)
