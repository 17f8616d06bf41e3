using System.Globalization;
using System.Text;
using Orleans.Metadata;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Keeps a silo out of a cluster that uses something which the silo would ignore or damage (ADR 0053). Each release has a version number.
/// The cluster's version is the highest that any feature has needed so far, and a silo with a lower one does not start. One per silo;
/// thread-safe.
/// </summary>
/// <remarks>
/// A znode holds the cluster's version, and its children hold the version with which each silo last started. A rise and the start of a silo
/// with another version both write the parent conditionally, so the later one sees the earlier.
/// </remarks>
internal sealed class ClusterVersion(ServiceTree tree, IClusterNodes nodes, IClusterManifestProvider manifests, TopicPlaces places)
    : IProblemSource
{
    public const string Root = "/streamcoord/version";

    /// <summary>The version of the oldest release that can run beside this one. A new cluster starts with it.</summary>
    public const int Oldest = 1;

    /// <summary>The version of this release.</summary>
    public const int Newest = 2;

    /// <summary>The property of a silo's Orleans manifest that holds its version.</summary>
    public const string Property = "streamcoord-version";

    private static readonly ProblemKind TooOld = new("silo-too-old", SubjectKinds.Broker, "It cannot run beside the other silos.");

    public IEnumerable<ClusterProblem> Problems => FindTooOld().Select(node => TooOld.Of(node, DescribeTooOld(node), "cluster status"));

    private int Own => FindRunning(nodes.Self)!.Value;

    /// <summary>Records this silo's version. Call it once the silo is a member of the cluster and its tree is synced.</summary>
    /// <exception cref="WrongVersionException">This silo must not serve.</exception>
    public async Task JoinAsync()
    {
        if (FindTooOld().ToArray() is [var old, ..])
        {
            throw new WrongVersionException(DescribeTooOld(old));
        }
        while (true)
        {
            (int? current, int writes) = await ReadAsync(Root);
            if (current > Own)
            {
                throw new WrongVersionException(
                    $"The cluster uses features of version {current}, and this silo has version {Own}. Start the newer release. "
                        + "To go back, restore a backup from before the upgrade."
                );
            }
            WriteOperation[] missing =
            [
                .. await PreviousRelease.KeepItsPredecessorOutAsync(tree),
                .. current >= Oldest && (await ReadAsync(PathOf(nodes.Self))).Number == Own
                    ? []
                    : Set(Root, Math.Max(current ?? Oldest, Oldest), writes).Concat(Set(PathOf(nodes.Self), Own)),
            ];
            // A full quota must not keep the silo from starting. Without its record, it only prevents a rise.
            if (missing is [] || await WriteAsync(missing, ZNodeError.QuotaExceeded) != ZNodeError.BadVersion)
            {
                return;
            }
        }
    }

    /// <summary>Raises the cluster's version if it is lower. Call it before you store what an older silo must not meet.</summary>
    /// <param name="version">The version of the release that brought the feature.</param>
    /// <param name="feature">The subject of a refusal's sentence, such as "A take-over".</param>
    /// <exception cref="OperationRefusedException">A silo has an older version, even one that is down.</exception>
    public async Task RequireAsync(int version, string feature)
    {
        while (await ReadAsync(Root) is var (current, writes) && (current ?? Oldest) < version)
        {
            foreach (NodeId node in places.RegisteredNodes)
            {
                int? running = FindRunning(node);
                // Another silo's manifest can be that of its previous run, so its record counts too.
                if (running < version || ((await ReadAsync(PathOf(node))).Number ?? Oldest) < version)
                {
                    throw new OperationRefusedException(
                        ErrorCode.UnsupportedVersion,
                        $"{feature} needs all silos to be upgraded, but broker {node} has not started with the new release. "
                            + "Finish the upgrade or remove that broker, and try again."
                    );
                }
            }
            await WriteAsync([.. Set(Root, version, writes), .. PreviousRelease.KeepOut()]);
        }
    }

    private static string PathOf(NodeId node) => $"{Root}/{node}";

    private static string DescribeTooOld(NodeId node) =>
        $"Broker {node} runs a release that is too old for a rolling upgrade. Stop all silos, and then start them with the new release.";

    private static WriteOperation[] Set(string path, int number, int writes = WriteOperation.AnyVersion) =>
        [
            new CreateOperation(path, null, AclEntry.ReadOnly, MayExist: true),
            new SetDataOperation(path, Encoding.UTF8.GetBytes(number.ToString(CultureInfo.InvariantCulture)), writes),
        ];

    private IEnumerable<NodeId> FindTooOld() => nodes.Running.Where(node => FindRunning(node) < Oldest);

    // Null if the node is down, or its manifest has not arrived yet.
    private int? FindRunning(NodeId node)
    {
        GrainManifest? manifest =
            node == nodes.Self ? manifests.LocalGrainManifest
            : nodes.Find(node) is { } silo ? manifests.Current.Silos.GetValueOrDefault(silo)
            : null;
        IReadOnlyDictionary<string, string>? properties = manifest?.Grains.GetValueOrDefault(NodeConfigsGrain.Type)?.Properties;
        return manifest is null ? null
            : properties?.GetValueOrDefault(Property) is { } number ? int.Parse(number, CultureInfo.InvariantCulture)
            : PreviousRelease.VersionOf(properties);
    }

    private async Task<(int? Number, int Writes)> ReadAsync(string path)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        return reply.Error == ZNodeError.NoNode ? (null, 0)
            : reply.IsOk && int.TryParse(reply.Data.GetValueOrDefault().Span, CultureInfo.InvariantCulture, out int number)
                ? (number, reply.Stat!.Value.Version)
            : throw new TreeRefusedException($"{path} could not be read as a version: {reply.Error}: {reply.Message}");
    }

    // Returns BadVersion if another silo has written first. This silo's tree then has that write.
    private async Task<ZNodeError> WriteAsync(WriteOperation[] writes, ZNodeError accepted = ZNodeError.Ok)
    {
        ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new MultiOperation(writes));
        await (
            reply.IsOk || reply.Error == accepted ? Task.CompletedTask
            : reply.Error == ZNodeError.BadVersion ? tree.SyncAsync()
            : throw new TreeRefusedException($"{Root} could not be written: {reply.Error}: {reply.Message}")
        );
        return reply.Error;
    }
}

/// <summary>Puts this silo's version into its Orleans manifest, where other silos read it. One grain has it.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class VersionAttribute : Attribute, IGrainPropertiesProviderAttribute
{
    public void Populate(IServiceProvider services, Type grainClass, GrainType grainType, Dictionary<string, string> properties)
    {
        properties[ClusterVersion.Property] = ClusterVersion.Newest.ToString(CultureInfo.InvariantCulture);
        PreviousRelease.Announce(properties);
    }
}

/// <summary>This silo is too old for the cluster's data, or too new for another silo, so it must not serve.</summary>
internal sealed class WrongVersionException(string message) : Exception(message);
