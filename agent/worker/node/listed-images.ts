/** A Node's status lists only this many images, the largest ones. */
export const maxListedImages = 50
