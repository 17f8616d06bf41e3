using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Tiered storage, and the ownership of its objects.</summary>
internal static class TierApi
{
    public static ApiRoute<TierSummary> Status() => new(Get, "/v1/tier");

    public static ApiRoute<Page<TierPartitionDetail>> Partitions(string topic) => new(Get, $"/v1/topics/{topic}/tier");

    public static ApiRoute<TierVerification> Verify(string topic) => new(Post, $"/v1/topics/{topic}/tier:verify");

    public static ApiRoute<TierVerification> DiscardDamaged(string topic) => new(Post, $"/v1/topics/{topic}/tier:discard-damaged");

    public static ApiRoute<UnexplainedObjects> FindUnexplained() => new(Get, "/v1/tier/unexplained");

    public static ApiRoute<UnexplainedObjects> RemoveUnexplained() => new(Delete, "/v1/tier/unexplained");

    public static ApiRoute<TierSummary> ReleaseBackups() => new(Delete, "/v1/tier/backups");

    public static ApiRoute<TierSummary> ReleaseMissingBackups() => new(Delete, "/v1/tier/backups/missing");

    public static ApiRoute<OwnershipChange> TakeOver() => new(Post, "/v1/storage:take-over");

    public static ApiRoute<OwnershipChange> BranchOff() => new(Post, "/v1/storage:branch-off");
}
