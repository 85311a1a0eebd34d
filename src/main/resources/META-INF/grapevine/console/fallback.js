// Loads the separate files if a proxy's own Content-Security-Policy has blocked the inline script or style.

if (!document.querySelector('style').sheet) {
  for (const file of ['theme.css', 'console.css']) {
    document.head.append(Object.assign(document.createElement('link'), {rel: 'stylesheet', href: new URL(file, import.meta.url)}));
  }
}
if (!document.body.dataset.state) import('./console.js');
