using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Brokers;
using StreamCoord.Log.Tiering;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>Requests to the tier's znodes. Their failures are <see cref="TierException"/>s. Thread-safe.</summary>
internal sealed class TierTree(IServiceProvider services, TimeProvider time)
{
    public const string Root = "/streamcoord/tier";
    public const string Partitions = $"{Root}/partitions";
    public const string Pins = $"{Root}/backups";
    public const string Deletions = $"{Root}/deletions";
    public const string DeletedTopics = $"{Root}/deleted_topics";
    public const string OldFolders = $"{Root}/old_folders";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    // Resolved late, because the tree is stored in the logs, which need the tier.
    private ServiceTree Tree => field ??= services.GetRequiredService<ServiceTree>();

    private Task Started => field ??= services.GetRequiredService<MetadataStart>().Done;

    public async Task<long> SyncAsync() => (await CallAsync(() => Tree.SyncAsync())).Value;

    public async Task<ZNodeReply> RequestAsync(ZNodeOperation operation, params ZNodeError[] accepted)
    {
        ZNodeReply reply = await CallAsync(() => Tree.RequestAsync(ZNodeCaller.Service, operation));
        return reply.IsOk || accepted.Contains(reply.Error)
            ? reply
            : throw new TierException($"A request to the tier's znodes failed: {reply.Error}: {reply.Message}");
    }

    public async Task<ZNodeReply?> FindAsync(string path) =>
        await RequestAsync(new GetDataOperation(path), ZNodeError.NoNode) is { IsOk: true } found ? found : null;

    public async Task<IReadOnlyList<string>> ListAsync(string path) =>
        (await RequestAsync(new GetChildrenOperation(path), ZNodeError.NoNode)).Names ?? [];

    /// <summary>Runs writes that create a child of a znode that an older version did not have.</summary>
    public async Task WriteBelowAsync(string parent, IReadOnlyList<WriteOperation> writes, params ZNodeError[] accepted) =>
        await RequestAsync(new MultiOperation([new CreateOperation(parent, null, AclEntry.ReadOnly, MayExist: true), .. writes]), accepted);

    private async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            await Started.WaitAsync(Timeout, time);
            return await call().WaitAsync(Timeout, time);
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new TierException($"The tier's znodes are unavailable: {failure.Brief()}", failure);
        }
    }
}
