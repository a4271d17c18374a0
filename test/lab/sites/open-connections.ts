/** Servers and clients that keep their connections, and set no timeout or keepalive. They need the image `python`. */
import type { PodSpec } from '../../../api/schema/generated/types/core-v1.ts'

/** The handshake is a WebSocket's, so that the same programs work through an Ingress. */
const dial = `
import socket, sys, threading, time
def dial(target):
    while True:
        try:
            c = socket.create_connection((target, 80))
            c.sendall(b'GET / HTTP/1.1\\r\\nHost: echo\\r\\nUpgrade: websocket\\r\\nConnection: Upgrade\\r\\n'
                      b'Sec-WebSocket-Version: 13\\r\\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\\r\\n\\r\\n')
            if b' 101 ' in c.recv(999): return c
        except OSError: pass
        time.sleep(.2)
`

const server = `${dial}
def serve(c):
    try:
        if not c.recv(999): return
        c.sendall(b'HTTP/1.1 101 Switching Protocols\\r\\nUpgrade: websocket\\r\\nConnection: Upgrade\\r\\n'
                  b'Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\\r\\n\\r\\n')
        sys.stdout.write('open\\n')
        while data := c.recv(999): c.sendall(data)
    except OSError: pass
    sys.stdout.write('closed\\n')
kept, listener = [dial(target) for target in sys.argv[1:]], socket.create_server(('', 80))
while True: threading.Thread(target=serve, args=[listener.accept()[0]]).start()`

const client = `${dial}
def use(c, target, mode):
    try:
        while (mode == 'waits' or c.send(b'?')) and c.recv(9): time.sleep(.2)
    except OSError: pass
    sys.stdout.write(f'{target} {mode} {round(time.time() * 1000)}\\n')
for target in sys.argv[1:]:
    for mode in ['waits', 'sends']: threading.Thread(target=use, args=[dial(target), target, mode]).start()`

/** An echo server on port 80 that logs `open` and `closed`. It holds one idle connection to each of `upstreams`. */
export function echoPodSpec(upstreams: string[] = []): PodSpec {
  const command = ['python3', '-uc', server, ...upstreams]
  return { containers: [{ name: 'main', image: 'skein.local/python:1', command }], terminationGracePeriodSeconds: 1 }
}

/** Opens a waiting and a sending connection to port 80 of each target, and exits when all have ended. */
export const clientCommand = (...targets: string[]): string[] => ['python3', '-uc', client, ...targets]

/** When each connection of `clientCommand` ended, in milliseconds since the epoch. */
export const endTimesMs = (output: string): number[] =>
  output
    .trim()
    .split('\n')
    .map((line) => Number(line.split(' ')[2]))

export const countLines = (log: string, line: 'open' | 'closed'): number =>
  log.split('\n').filter((one) => one === line).length
