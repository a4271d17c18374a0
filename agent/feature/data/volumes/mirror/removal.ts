import { existsSync, realpathSync } from 'node:fs'
import type { Hooks } from '../../../../framework/feature.ts'
import { NftProgram, packedNft } from '../../../../network/nftables/nft-program.ts'
import { drbdProgramsIn } from '../../../../payload/drbd-programs.ts'
import { unmountBelow } from '../../../../worker/host/mount.ts'
import { loopsBelow, releaseImages } from '../image/loop.ts'
import { Drbd } from './drbd.ts'
import { isModuleOurs, releaseModule } from './host.ts'
import { guardScript } from './port-guard.ts'

/** Removes the DRBD devices of the images below a folder. No pod may be using them. */
export async function removeDevices(workerDirectory: string, folder: string): Promise<void> {
  if (!isModuleOurs() || !existsSync(folder)) return
  const resolved = realpathSync(folder)
  const devices = loopsBelow(resolved).map((loop) => new Drbd(drbdProgramsIn(workerDirectory), loop, resolved))
  const configured: Drbd[] = []
  for (const device of devices) if (device.status() && !(await device.isForeign())) configured.push(device)
  for (const device of configured) if (device.status()?.isFrozen) await device.failIo()
  unmountBelow([resolved])
  for (const device of configured) await device.down()
}

/** The images stay. */
export const uninstallAfterPods: Hooks['uninstallAfterPods'] = async (directory, payload) => {
  if (existsSync(drbdProgramsIn(directory.worker).drbdsetup)) {
    await removeDevices(directory.worker, directory.volumeImages)
    await releaseModule()
    await new NftProgram(payload && packedNft(payload)).run(guardScript([]))
  }
  await releaseImages(directory.volumeImages)
}
