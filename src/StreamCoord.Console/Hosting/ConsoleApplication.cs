using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Components.Web;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.WebConsole.State;

namespace StreamCoord.WebConsole.Hosting;

/// <summary>
/// The console's services and middleware. They are separate from the host's, so that the console can reach nothing but the HTTP API, and
/// are built on the first request.
/// </summary>
internal sealed class ConsoleApplication(ConsoleOptions options, IServiceProvider host) : IAsyncDisposable
{
    private const string Policy = "default-src 'self'; base-uri 'self'; form-action 'self'; frame-ancestors 'none'";

    /// <summary>Bounds the text that can be pasted into a form.</summary>
    private const int MessageBytesMax = 2 * EditedBytes.LengthMax;

    // Built on the thread pool, because requests arrive on socket threads.
    private readonly Task<(ServiceProvider Services, RequestDelegate Pipeline)> _built = Task.Run(() => Build(options, host));

    public async Task ServeAsync(HttpContext context)
    {
        context.Response.Headers.ContentSecurityPolicy = Policy;
        context.Response.Headers.XContentTypeOptions = "nosniff";
        if (IsFromAnotherSite(context.Request))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            await context.Response.WriteAsync("The console accepts requests only from its own pages. A proxy must keep the Host header.");
            return;
        }
        if (await Assets.TryServeAsync(context))
        {
            return;
        }
        (ServiceProvider services, RequestDelegate pipeline) = await _built;
        await using AsyncServiceScope scope = services.CreateAsyncScope();
        context.RequestServices = scope.ServiceProvider;
        context.User = BrowserClient.Describe(options, context);
        context.SetEndpoint(null);
        await pipeline(context);
    }

    public async ValueTask DisposeAsync() => await (await _built).Services.DisposeAsync();

    // Browsers let any page open a WebSocket or post a form. Both carry an Origin.
    private static bool IsFromAnotherSite(HttpRequest request) =>
        request.Headers.Origin.Count > 0
        && !(
            Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out Uri? origin)
            && origin.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase)
        );

    private static (ServiceProvider, RequestDelegate) Build(ConsoleOptions options, IServiceProvider host)
    {
        IServiceCollection services = new ServiceCollection()
            .AddSingleton(host.GetRequiredService<ILoggerFactory>())
            .AddSingleton(host.GetRequiredService<IHostApplicationLifetime>())
            .AddSingleton(host.GetRequiredService<IWebHostEnvironment>())
            .AddSingleton(host.GetRequiredService<IConfiguration>())
            .AddSingleton(host.GetRequiredService<DiagnosticListener>())
            .AddSingleton(options)
            .AddSingleton<BrowserMessageOrder>()
            .AddScoped<Visit>()
            .AddScoped<Notices>()
            .AddScoped<LiveFeed>()
            .AddLogging()
            .AddMetrics();
        // A page restores itself from its URL, so no circuit, key or sticky session has to outlive its WebSocket.
        services
            .AddServerSideBlazor(circuits =>
            {
                circuits.RootComponents.RegisterForJavaScript<App>("console", "startConsole");
                circuits.RootComponents.MaxJSRootComponents = 1;
                circuits.DisconnectedCircuitMaxRetained = 0;
            })
            .AddHubOptions(hub =>
            {
                hub.MaximumReceiveMessageSize = MessageBytesMax;
                hub.AddFilter<BrowserMessageOrder>();
            });
        services.AddDataProtection().UseEphemeralDataProtectionProvider();

        ServiceProvider provider = services.BuildServiceProvider();
        var logins = new SignInRoutes(options);
        IApplicationBuilder app = new ApplicationBuilder(provider)
            .UseRouting()
            .UseEndpoints(routes =>
            {
                routes.MapBlazorHub(hub => hub.Transports = HttpTransportType.WebSockets);
                routes.MapPost("/actions/sign-in", logins.SignInAsync);
                routes.MapPost("/actions/sign-out", logins.SignOutAsync);
                routes.MapGet("/actions/provider", logins.GoToProviderAsync);
                routes.MapGet("/actions/kerberos", logins.NegotiateAsync);
                routes.MapGet(SignInRoutes.ReturnPath, logins.ReturnFromProviderAsync);
                routes.MapMethods("/actions/download", ["GET", "POST"], new DownloadRoute(options).DownloadAsync);
            });
        return (provider, app.Build());
    }
}
