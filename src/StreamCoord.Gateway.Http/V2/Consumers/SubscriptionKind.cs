namespace StreamCoord.Gateway.Http.V2;

/// <summary>How a consumer gets its partitions.</summary>
internal enum SubscriptionKind
{
    /// <summary>No subscription or assignment.</summary>
    None,

    /// <summary>From its group, subscribed by topic name.</summary>
    Topics,

    /// <summary>From its group, subscribed by pattern.</summary>
    Pattern,

    /// <summary>By manual assignment, without the group.</summary>
    Assigned,
}
