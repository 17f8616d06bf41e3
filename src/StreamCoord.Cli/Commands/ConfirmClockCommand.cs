using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;

namespace StreamCoord.Cli.Commands;

/// <summary><c>cluster confirm-clock</c>.</summary>
internal static class ConfirmClockCommand
{
    private static readonly Argument<int> Broker = new("broker") { Description = "The broker's id." };

    public static Command Create() =>
        new("confirm-clock", "Confirm that a broker's clock is right, so that its downtime counts for retention.")
        {
            Broker,
            LossConfirmation.Yes,
        };

    public static async Task<int> RunAsync(Invocation call)
    {
        int broker = call.Value(Broker);
        await LossConfirmation.RequireAsync(call, $"If the clock of broker {broker} is ahead, retention will delete records too early.");
        await call.SendAsync(ClusterApi.ConfirmClock(broker));
        call.Print(new JsonObject { ["confirmed"] = broker }, $"Confirmed the clock of broker {broker}.");
        return ExitCodes.Done;
    }
}
