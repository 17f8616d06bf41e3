using Microsoft.Playwright;
using StreamCoord.TestSupport;

namespace StreamCoord.WebConsole.Tests.Browsing;

/// <summary>Starts the Chromium on the PATH, so that Playwright has nothing to download.</summary>
internal static class Chromium
{
    // The headless shell comes first, because the full browser builds a window for each test.
    private static readonly string[] Names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];

    public static Task<IBrowser> LaunchAsync(IPlaywright playwright) =>
        playwright.Chromium.LaunchAsync(
            new()
            {
                ExecutablePath = Prerequisite.Program(Names),
                Args = ["--disable-gpu", "--disable-quic", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"],
            }
        );
}
