using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http;

/// <summary>Waits briefly for a coordinator that fails over, so that a list of groups is complete or refused. Stateless.</summary>
internal static class CoordinatorWait
{
    // Enough for a handover. After a crash, the caller may have to retry.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>Lists all groups of all types.</summary>
    /// <exception cref="RequestException">A coordinator is still unavailable.</exception>
    public static async Task<IReadOnlyList<GroupListing>> ListGroupsAsync(HttpContext context, IGrainFactory grains)
    {
        ListGroupsReply reply = await RetryAsync(context, grains.GetGrain<IGroupCatalogueGrain>(0).List, found =>
            found.Error.IsRetriable()
        );
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Groups;
    }

    /// <summary>Returns figures that have all groups.</summary>
    /// <exception cref="RequestException">A coordinator is still unavailable.</exception>
    public static async Task<FigureView> ViewAllGroupsAsync(HttpContext context)
    {
        FigureView view = await RetryAsync(context, () => FigureView.OfAsync(context), found => found.Snapshot.AreGroupsIncomplete);
        return view.Snapshot.AreGroupsIncomplete
            ? throw new RequestException(
                GatewayErrors.Of(
                    ErrorCode.CoordinatorNotAvailable,
                    "The list would be incomplete, because a group coordinator is unavailable. Retry later."
                )
            )
            : view;
    }

    private static Task<T> RetryAsync<T>(HttpContext context, Func<Task<T>> read, Func<T, bool> isIncomplete) =>
        new Retry(context.RequestServices.GetRequiredService<TimeProvider>(), Patience, PauseMs: 250).IdempotentAsync(
            read,
            isIncomplete,
            stop: context.RequestAborted
        );
}
