using System.Globalization;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Problems;

namespace StreamCoord.Cli.Output;

/// <summary>Prints the models of the HTTP API, which contain text that other clients have chosen.</summary>
internal static class ModelOutput
{
    /// <summary>Requests a model and prints it as JSON, or as lines without control characters. An incomplete one fails.</summary>
    public static async Task<int> ShowAsync<T>(
        this Invocation call,
        ApiRoute<T> route,
        Func<T, IEnumerable<string>> lines,
        Func<T, bool>? isComplete = null
    )
    {
        T model = await call.SendAsync(route);
        call.Print(JsonSerializer.SerializeToNode(model, ApiJson.Of<T>())!, () =>
        {
            foreach (string line in lines(model))
            {
                call.Out.WriteLine(ForeignText.OneLine(line));
            }
        });
        return isComplete?.Invoke(model) == false ? ExitCodes.Refused : ExitCodes.Done;
    }

    public static string Time(long timestampMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("u", CultureInfo.InvariantCulture);

    public static string By(Actor? actor) => actor is null ? "" : $" by {actor.Describe()}";

    public static string[] Lines(string? text) => text?.Split('\n', StringSplitOptions.RemoveEmptyEntries) ?? [];
}
