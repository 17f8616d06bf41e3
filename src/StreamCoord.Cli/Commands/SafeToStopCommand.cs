using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>Tells a script or an operator whether the cluster can do without a broker now.</summary>
internal static class SafeToStopCommand
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private static readonly Option<bool> Wait = new("--wait") { Description = "Wait until it is safe, instead of exiting with 1." };

    public static Command Create(Argument<int> broker) =>
        new("safe-to-stop", "Check that the other brokers can serve everything without this one. Exits with 1 if they cannot.")
        {
            broker,
            Wait,
        };

    public static async Task<int> RunAsync(Invocation call, int broker)
    {
        string? printed = null;
        StopSafety safety;
        while ((safety = await call.SendAsync(BrokerApi.SafeToStop($"{broker}"))) is { IsSafe: false } && call.Value(Wait))
        {
            if (printed != (printed = string.Join(' ', safety.Obstacles)))
            {
                call.Terminal.Note($"Waiting: {printed}");
            }
            await Task.Delay(PollInterval, TimeProvider.System, call.Stop);
        }
        call.Print(safety, safety.Describe());
        return safety.IsSafe ? ExitCodes.Done : ExitCodes.Refused;
    }
}
