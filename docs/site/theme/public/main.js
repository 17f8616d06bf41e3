// DocFX passes a search to Lunr as it is typed, and Lunr reads the punctuation in the names of settings as operators.
function toQuery(typed) {
  return typed
    .split(/[\s\-.()+]+/)
    .map(word => word.replace(/^\W+|\W+$/g, '').replace(/[:^~\\]/g, '\\$&'))
    .filter(word => word)
    // Short words are optional, because the index omits many of them.
    .map(word => (word.length > 4 ? `+${word}` : word))
    .join(' ')
}

export default {
  start() {
    const post = Worker.prototype.postMessage
    Worker.prototype.postMessage = function (message, ...rest) {
      post.call(this, message.q ? { q: toQuery(message.q) } : message, ...rest)
    }
  },
  // An indented block names no language, and guesses among all of them are mostly wrong.
  configureHljs: hljs => hljs.configure({ languages: ['bash', 'csharp', 'json'] }),
}
