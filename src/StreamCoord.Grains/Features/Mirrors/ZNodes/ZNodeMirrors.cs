using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.ZNodes.Copies;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Mirrors;

/// <inheritdoc cref="IZNodeMirrors"/>
internal sealed class ZNodeMirrors(TreeMirrors trees, ServiceTree tree, ZNodeOptions options, TimeProvider time, Attempts attempts)
    : IZNodeMirrors
{
    private const int RootsMax = 1_000;

    public async Task<IReadOnlyList<string>> CheckAsync(KafkaCluster source, IReadOnlyList<string> roots, CancellationToken stop)
    {
        string? invalid = roots.Count > RootsMax ? $"A mirror copies at most {RootsMax} subtrees. Name their parents." : trees.Check(roots);
        MirrorException.ThrowIfFailed(invalid is null ? ErrorCode.None : ErrorCode.InvalidRequest, invalid);
        string?[] problems =
        [
            await attempts.TryAsync(() => RemoteTreeLog.OpenAsync(source, stop)),
            ZNodeCopier.DescribeTaken(trees.FindTaken(null, roots)),
        ];
        return [.. problems.OfType<string>()];
    }

    public async Task<IZNodeMirror> OpenAsync(string mirror, IReadOnlyList<string> roots)
    {
        var promotion = new ZNodePromotion(mirror, tree, options.ServiceRoot);
        (TreePosition? promoted, TreePosition? held) = (await promotion.OpenAsync(), await trees.FindAsync(mirror));
        var copier = new ZNodeCopier(mirror, roots, promotion.Undecided, trees, time, held ?? promoted ?? new(), attempts);
        return new ZNodeMirror(mirror, copier, promotion, trees, time, held is null ? promoted : null);
    }
}
