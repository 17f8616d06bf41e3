namespace StreamCoord.Log.Space;

/// <summary>How full a disk is. Each level includes the effects of the earlier ones.</summary>
public enum DiskLevel
{
    /// <summary>There is enough space.</summary>
    Normal,

    /// <summary>The silo warns.</summary>
    Low,

    /// <summary>Leaders refuse the records of clients. Followers still store what their leaders have accepted.</summary>
    Full,

    /// <summary>
    /// Half of the reserve is used. The rest is for the service's own state, so followers refuse the records of clients too.
    /// </summary>
    Scarce,

    /// <summary>The reserve is used up, so any write can fail.</summary>
    Exhausted,
}
