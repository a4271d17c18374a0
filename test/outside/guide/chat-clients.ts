/**
 * Clients of the guide's application: `bun chat-clients.ts URL`. One keeps a WebSocket open, and another opens four new
 * ones a second. Each result is one line. Neither has a timeout or a heartbeat.
 */
const url = process.argv[2]!

function listen(): void {
  const socket = new WebSocket(url)
  socket.onopen = () => console.log('listening')
  socket.onclose = ({ code }) => {
    console.log(`closed ${code}`)
    setTimeout(listen, 250)
  }
}

function connect(): void {
  const socket = new WebSocket(url)
  console.log('began')
  socket.onopen = () => socket.send('hello')
  socket.onclose = ({ code, reason }) => console.log(`failed ${new Date().toISOString()} ${code} ${reason}`)
  socket.onmessage = () => {
    console.log('served')
    socket.onclose = null
    socket.close()
  }
}

listen()
setInterval(connect, 250)
