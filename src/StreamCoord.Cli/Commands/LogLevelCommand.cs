using System.CommandLine;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary><c>cluster log-levels</c>.</summary>
internal static class LogLevelCommand
{
    private static readonly Argument<int> Broker = new("broker") { Description = "The broker's id." };
    private static readonly Option<string[]> Set = new("--set")
    {
        Description = "LOGGER=LEVEL, with a level from TRACE to FATAL, or OFF. A namespace includes its loggers. Repeatable.",
    };
    private static readonly Option<string[]> Reset = new("--reset")
    {
        Description = "A logger that gets its configured level back. Repeatable.",
    };

    public static Command Create() =>
        new("log-levels", "List a broker's log levels, or change them until it restarts.") { Broker, Set, Reset };

    public static async Task<int> RunAsync(Invocation call)
    {
        string broker = $"{call.Value(Broker)}";
        Dictionary<string, string?> levels = [];
        foreach (string logger in call.Value(Reset) ?? [])
        {
            levels[logger] = null;
        }
        foreach (string pair in call.Value(Set) ?? [])
        {
            string[] parts = pair.Split('=', 2);
            levels[parts[0]] = parts is [_, var level]
                ? level
                : throw CliException.Usage($"'{pair}' is not LOGGER=LEVEL. Example: StreamCoord.Log=DEBUG.");
        }
        if (levels.Count > 0)
        {
            await call.SendAsync(BrokerApi.SetLogLevels(broker), ApiClient.Json(new LoggerChanges(levels)));
        }
        LoggerSummary[] shown =
        [
            .. (await call.ListAllAsync(BrokerApi.Loggers(broker))).Where(each => levels.Count == 0 || levels.ContainsKey(each.Name)),
        ];
        call.Print(shown, () =>
        {
            var columns = new Columns("LEVEL", "CHANGED", "LOGGER");
            Array.ForEach(shown, each => columns.Add(each.Level, each.IsChanged ? "yes" : "no", each.Name));
            columns.WriteTo(call.Out);
        });
        return ExitCodes.Done;
    }
}
