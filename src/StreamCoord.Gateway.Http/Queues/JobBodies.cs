using StreamCoord.Api.Models;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>The request and response bodies of the routes that change many jobs.</summary>
internal static class JobBodies
{
    private const int IdsMax = 10_000;

    /// <summary>Reads a selection, which must say what it selects, so that a forgotten field does not purge everything.</summary>
    public static async Task<JobSelection> ReadSelectionAsync(HttpContext context, bool hasReasons)
    {
        JobSelection selection = await JsonBody.ReadAsync<JobSelection>(context);
        return selection switch
        {
            { Ids: { Count: > 0 and <= IdsMax }, Reason: null, All: false } or { Ids: null, Reason: null, All: true } => selection,
            { Ids: null, Reason.Length: > 0, All: false } when hasReasons => selection,
            _ => throw new RequestException(
                GatewayErrors.InvalidRequest($"Specify exactly one of 'ids' (1 to {IdsMax}){(hasReasons ? ", 'reason'" : "")} and 'all'.")
            ),
        };
    }

    public static JobOutcome OutcomeOf(JobReport report) => new(report.Changed, report.Refused, report.Problems);
}
