using System.Collections.Concurrent;
using Deque.AxeCore.Commons;
using Microsoft.Playwright;

namespace StreamCoord.WebConsole.Tests.Browsing;

/// <summary>
/// A browser tab that counts clicks. Disposing it fails the test after a console error, a request to another host or an axe finding.
/// </summary>
internal sealed class Tab : IAsyncDisposable
{
    private const string FindViolations = """
        axe.run({ runOnly: ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'wcag22aa', 'best-practice'], resultTypes: ['violations'] })
            .then(result => result.violations.map(finding => `${finding.help}: ${finding.nodes[0].html}`))
        """;

    private static readonly string Axe = new BundledAxeScriptProvider().GetScript();

    private readonly ConcurrentQueue<string> _faults = new();

    public Tab(IPage page, Uri server)
    {
        Page = page;
        page.PageError += (_, error) => _faults.Enqueue(error);
        page.Console += (_, message) => Note(message.Type == "error" && !ExpectsOutage, message.Text);
        page.Request += (_, request) =>
            Note(!server.IsBaseOf(new Uri(request.Url)) && Provider?.IsBaseOf(new Uri(request.Url)) != true, $"Request to {request.Url}");
    }

    public IPage Page { get; }

    public int Clicks { get; private set; }

    /// <summary>Accepts the errors that the browser logs for failed connections.</summary>
    public bool ExpectsOutage { get; set; }

    /// <summary>The one other host that the tab may visit.</summary>
    public Uri? Provider { get; set; }

    public ILocator Rows(string table) =>
        Page.GetByRole(AriaRole.Region, new() { Name = table, Exact = true }).Locator("> table > tbody > tr");

    /// <summary>Finds a link or button of the open dialog, or else of the page.</summary>
    public ILocator Control(string name) => Scope.Locator("a, button, summary").And(Page.GetByText(name, new() { Exact = true })).First;

    public ILocator Field(string label) => Scope.GetByLabel(label).And(Page.Locator("input, textarea")).First;

    private ILocator Scope => Page.Locator("#app, dialog[open]").Last;

    public async Task ClickAsync(params string[] names)
    {
        foreach (string name in names)
        {
            Clicks++;
            await Control(name).ClickAsync();
        }
    }

    public async Task OpenDialogAsync(string name)
    {
        await ClickAsync(name);
        await Expect(Page.Locator("dialog[open]")).ToBeVisibleAsync();
    }

    /// <summary>Submits the open dialog, and waits until it has closed.</summary>
    public async Task SubmitAsync(string name)
    {
        await ClickAsync(name);
        await Expect(Page.Locator("dialog[open]")).ToHaveTextAsync(Array.Empty<string>());
    }

    /// <summary>Submits the open dialog with a double click, and waits until it has closed.</summary>
    public async Task SubmitTwiceAsync(string name)
    {
        await Control(name).DblClickAsync();
        await Expect(Page.Locator("dialog[open]")).ToHaveCountAsync(0);
    }

    /// <summary>Fills in and submits an action's dialog, and waits until the page shows the result.</summary>
    public async Task RunAsync(string action, string result, params (string Label, string Text)[] fields)
    {
        await OpenDialogAsync(action);
        await TypeAsync(fields);
        await SubmitAsync(action);
        await ShowsAsync(result);
    }

    /// <summary>Types into the fields whose labels contain the given texts.</summary>
    public async Task TypeAsync(params (string Label, string Text)[] fields)
    {
        foreach ((string label, string text) in fields)
        {
            await Field(label).FillAsync(text);
        }
    }

    public async Task PressAsync(params string[] keys)
    {
        foreach (string key in keys)
        {
            await Page.Keyboard.PressAsync(key);
        }
    }

    public Task ShowsAsync(string text) => Expect(Page.Locator("#app")).ToContainTextAsync(text);

    public async Task GoAsync(string page)
    {
        await Page.GotoAsync($"/console/{page}");
        await LoadedAsync();
    }

    public Task LoadedAsync() => Expect(Page.Locator("#app:has(h1):not(:has([aria-busy], [data-rounds='0']))")).ToBeVisibleAsync();

    public async Task AuditAsync()
    {
        foreach (string finding in await FindViolationsAsync())
        {
            _faults.Enqueue($"{Page.Url}: {finding}");
        }
        Note(await Page.EvaluateAsync<bool>("document.documentElement.scrollWidth > innerWidth"), $"{Page.Url} scrolls sideways.");
    }

    // Axe's Playwright binding opens a second page for each run, to merge the results of frames. The console has no frames.
    public async Task<string[]> FindViolationsAsync()
    {
        await Page.EvaluateAsync(Axe);
        return await Page.EvaluateAsync<string[]>(FindViolations);
    }

    public async ValueTask DisposeAsync()
    {
        await using (Page.Context)
        {
            await AuditAsync();
            Assert.True(_faults.IsEmpty, string.Join('\n', _faults));
        }
    }

    private void Note(bool isFault, string text)
    {
        if (isFault)
        {
            _faults.Enqueue(text);
        }
    }
}
