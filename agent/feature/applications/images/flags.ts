import { flagGroup, switchFlag } from '../../../framework/flags.ts'

export const imageFlags = flagGroup({
  disablesImageSharing: switchFlag('--disable-image-sharing', {
    help: 'neither fetch images from other nodes nor keep their packed layers for them',
    isRemote: true,
  }),
})
