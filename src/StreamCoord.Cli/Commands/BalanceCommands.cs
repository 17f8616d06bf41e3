using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>Commands that show and control healing and balancing.</summary>
internal static class BalanceCommands
{
    private static readonly Argument<string> Mode = new Argument<string>("mode").AcceptOnlyFromAmong("off", "on-join", "continuous");
    private static readonly Argument<long?> Rate = Flags.SizeArgument("size", "The most to copy per second and silo; 0 for no limit.");
    private static readonly Argument<int> Broker = new("broker") { Description = "The broker id." };
    private static readonly Argument<string> Switch = new Argument<string>("state").AcceptOnlyFromAmong("on", "off");
    private static readonly Argument<string> Topic = new("topic") { Description = "The topic." };

    public static CommandGroup All() =>
        new(
            "balance",
            "Healing and balancing.",
            [
                (new Command("status", "Show the settings, the running moves and the goals that cannot be met."), call =>
                    SendAsync(call, BalanceApi.Status())
                ),
                (new Command("plan", "Show what continuous balancing would move now, without moving it."), PlanAsync),
                (new Command("pause", "Let the running moves finish, and start no others."), call => SendAsync(call, BalanceApi.Pause())),
                (new Command("resume", "End a pause."), call => SendAsync(call, BalanceApi.Resume())),
                (new Command("cancel", "Undo the running moves, and pause."), call => SendAsync(call, BalanceApi.Cancel())),
                (new Command("mode", "Choose when replicas move.") { Mode }, call =>
                    SendAsync(call, BalanceApi.Configure(call.Value(Mode)))
                ),
                (new Command("throttle", "Limit the rate of moves.") { Rate }, call =>
                    SendAsync(call, BalanceApi.Configure(bytesPerSecond: call.Value(Rate)))
                ),
                (
                    new Command("maintenance", "Keep a broker's replicas where they are. 'off' also ends a drain.") { Broker, Switch },
                    SetMaintenanceAsync
                ),
                (new Command("release", "Let the balancer move a topic's explicitly assigned partitions.") { Topic }, call =>
                    SendAsync(call, BalanceApi.Release(call.Value(Topic)))
                ),
            ]
        );

    private static Task<int> SetMaintenanceAsync(Invocation call) =>
        SendAsync(
            call,
            call.Value(Switch) == "on" ? BalanceApi.BeginMaintenance(call.Value(Broker)) : BalanceApi.EndMaintenance(call.Value(Broker))
        );

    private static async Task<int> SendAsync(Invocation call, ApiRoute<BalanceSummary> route)
    {
        BalanceSummary status = await call.SendAsync(route);
        call.Print(status, () => Print(call.Out, status));
        return ExitCodes.Done;
    }

    private static async Task<int> PlanAsync(Invocation call)
    {
        BalanceWork plan = await call.SendAsync(BalanceApi.Plan());
        call.Print(plan, () => Print(call.Out, plan, secondsLeft: null));
        return ExitCodes.Done;
    }

    private static void Print(TextWriter writer, BalanceSummary status)
    {
        string throttle = status.BytesPerSecond == 0 ? "none" : $"{Amounts.Size(status.BytesPerSecond)}/s per silo";
        writer.WriteLine($"Mode: {status.Mode}{(status.IsPaused ? ", paused" : "")}. Throttle: {throttle}.");
        writer.Write(status.Maintenance.Count == 0 ? "" : $"In maintenance: {string.Join(", ", status.Maintenance)}.{writer.NewLine}");
        writer.Write(status.Drained.Count == 0 ? "" : $"Drained: {string.Join(", ", status.Drained)}.{writer.NewLine}");
        Print(writer, status.Work, status.SecondsLeft);
    }

    private static void Print(TextWriter writer, BalanceWork work, long? secondsLeft)
    {
        string time = secondsLeft is { } seconds ? $", about {Amounts.Duration(seconds)} left" : "";
        writer.WriteLine(
            work.MovesLeft == 0 ? "No moves." : $"{Counted.Of(work.MovesLeft, "move")}, {Amounts.Size(work.BytesLeft)} to copy{time}."
        );
        if (work.Moves.Count > 0)
        {
            var columns = new Columns("TOPIC", "PARTITION", "FROM", "TO", "TO COPY", "REASON");
            foreach (PartitionMove move in work.Moves)
            {
                columns.Add(
                    move.Topic,
                    move.Partition,
                    string.Join(',', move.From),
                    string.Join(',', move.To),
                    Amounts.Size(move.BytesLeft),
                    move.Reason
                );
            }
            columns.WriteTo(writer);
        }
        foreach (string note in work.UnmetGoals.Prepend(work.Waiting).OfType<string>())
        {
            writer.WriteLine(note);
        }
    }
}
