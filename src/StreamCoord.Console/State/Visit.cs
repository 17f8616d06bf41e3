using System.Diagnostics.CodeAnalysis;
using System.Security.Claims;
using Microsoft.AspNetCore.Components.Authorization;
using StreamCoord.Api;
using StreamCoord.WebConsole.Hosting;

namespace StreamCoord.WebConsole.State;

/// <summary>One open browser tab. Owns its API client, and ends its requests when the tab closes.</summary>
internal sealed class Visit(ConsoleOptions options, AuthenticationStateProvider authentication, BrowserMessageOrder messages) : IDisposable
{
    // Set by BeginAsync, before any page renders.
    private ApiClient? _api;

    public ApiClient Api => _api!;

    /// <summary>Counts the submitted searches. One that is submitted again has the same URL, and must still get a new answer.</summary>
    public int Submissions { get; set; }

    public bool IsReadOnly => options.IsReadOnly;

    /// <param name="enqueue">Queues work for the tab's renderer.</param>
    [SuppressMessage("Usage", "BL0013", Justification = "A tab keeps the login with which it connected. Another login loads a new page.")]
    public async Task BeginAsync(Func<Action, Task> enqueue)
    {
        ClaimsPrincipal browser = (await authentication.GetAuthenticationStateAsync()).User;
        messages.Register(browser, enqueue);
        _api ??= new BrowserClient(options, browser);
    }

    public Task SendAsync(ApiRoute route) => Api.SendAsync(route, CancellationToken.None);

    public Task SendAsync<TBody>(ApiRoute route, TBody body) => Api.SendAsync(route, ApiClient.Json(body), CancellationToken.None);

    public Task<T> SendAsync<T>(ApiRoute<T> route) => Api.SendAsync(route, CancellationToken.None);

    public Task<T> SendAsync<T, TBody>(ApiRoute<T> route, TBody body) => Api.SendAsync(route, ApiClient.Json(body), CancellationToken.None);

    public void Dispose() => _api?.Dispose();
}
