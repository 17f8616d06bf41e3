using StreamCoord.Groups;
using StreamCoord.Shares;

namespace StreamCoord.Grains.Shares;

/// <summary>A share group's records in one partition, on its presumed leader. <see cref="ShareRoutes"/> makes the key.</summary>
[Alias("StreamCoord.ISharePartitionGrain")]
internal interface ISharePartitionGrain : IGrainWithStringKey
{
    /// <summary>Locks records, without waiting for any.</summary>
    [Alias("Take")]
    Task<TakenRecords> Take(TakeRequest request);

    /// <summary>Completes when a take may succeed, or the time is up.</summary>
    [Alias("Wait")]
    Task<GroupReply> Wait(string memberId, int waitMs);

    [Alias("Acknowledge")]
    Task<GroupReply> Acknowledge(string memberId, IReadOnlyList<Acknowledgement> acknowledgements);

    [Alias("Release")]
    Task<GroupReply> Release(string memberId);

    /// <inheritdoc cref="IShareJobs.ListAsync"/>
    [Alias("List")]
    Task<JobList> List(JobQuery query);

    /// <inheritdoc cref="IShareJobs.ChangeAsync"/>
    [Alias("Change")]
    Task<JobChangeReply> Change(JobChange change);

    /// <summary>Counts the records. The coordinator asks for a reload after it has replaced the stored state.</summary>
    [Alias("Describe")]
    Task<ShareProgress> Describe(bool reloads);
}
