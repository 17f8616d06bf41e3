namespace StreamCoord.Shares;

/// <summary>Lets an operator see and change single records of a share group. Checks no permissions. Thread-safe.</summary>
internal interface IShareJobs
{
    /// <summary>Lists unfinished records in ascending order. Takes no lock and counts no delivery.</summary>
    Task<JobList> ListAsync(string groupId, SharePartitionId partition, JobQuery query);

    /// <summary>Changes the records that allow it. The changes are durable on success.</summary>
    Task<JobChangeReply> ChangeAsync(string groupId, SharePartitionId partition, JobChange change);
}
