import { existsSync, realpathSync } from 'node:fs'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import { NftProgram, packedNft } from '../../../../network/nftables/nft-program.ts'
import { drbdProgramsIn } from '../../../../payload/drbd-programs.ts'
import type { Payload } from '../../../../payload/payload.ts'
import { unmountBelow } from '../../../../worker/host/mount.ts'
import { loopsBelow } from '../image/loop.ts'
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

/** For uninstalling. The images stay. */
export async function removeMirrors(directory: DataDirectory, payload: Payload | undefined): Promise<void> {
  if (!existsSync(drbdProgramsIn(directory.worker).drbdsetup)) return
  await removeDevices(directory.worker, directory.volumeImages)
  await releaseModule()
  await new NftProgram(payload && packedNft(payload)).run(guardScript([]))
}
