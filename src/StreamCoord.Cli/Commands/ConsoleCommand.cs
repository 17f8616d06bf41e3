using System.CommandLine;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Api;
using StreamCoord.Cli.Http;
using StreamCoord.WebConsole.Hosting;

namespace StreamCoord.Cli.Commands;

/// <summary><c>streamcoord console</c>: serves the web console on this machine, for any cluster.</summary>
internal static class ConsoleCommand
{
    private static readonly Option<ushort> Port = new("--port")
    {
        Description = "The port on 127.0.0.1; 0 selects a free one.",
        DefaultValueFactory = _ => 8090,
    };
    private static readonly Option<bool> ReadOnly = new("--read-only") { Description = "Send no changes to the cluster." };

    public static Command Create() =>
        new("console", "Serve the web console for the cluster at --url. Sign in in the browser.") { Port, ReadOnly };

    public static async Task<int> RunAsync(Invocation run)
    {
        // Reports a wrong address or certificate here rather than in the browser.
        await run.SendAsync(AccessApi.Me());
        string? authorities = run.Gateway.Authorities;

        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddSimpleConsole().SetMinimumLevel(LogLevel.Warning).AddFilter("Microsoft.Extensions.Hosting", LogLevel.None);
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, run.Value(Port)));
        // Otherwise a web page could reach the cluster through a name that it resolves to this machine.
        builder.Services.AddHostFiltering(hosts => hosts.AllowedHosts = ["localhost", "127.0.0.1"]);
        builder.Services.AddWebConsole(
            new ConsoleOptions(_ => GatewayClient.HandlerFor(authorities)) { Api = run.Gateway.Address, IsReadOnly = run.Value(ReadOnly) }
        );
        await using WebApplication app = builder.Build();
        app.UseHostFiltering().UseWebConsole();
        try
        {
            await app.StartAsync(run.Stop);
        }
        catch (IOException failure)
        {
            throw new CliException(ExitCodes.Refused, $"{failure.Message} Select another port with --port.");
        }
        run.Out.WriteLine($"Serving the console for {run.Gateway.Address} until Ctrl+C: {app.Urls.First()}/console/");
        await run.Out.FlushAsync(run.Stop);
        await app.WaitForShutdownAsync(run.Stop);
        return ExitCodes.Done;
    }
}
