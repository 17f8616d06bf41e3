namespace StreamCoord.TestSupport.Tiers;

/// <summary>The first command that runs a test. Each command also runs the tiers before its own.</summary>
public enum TestTier
{
    /// <summary><c>tests/run.sh</c>, while you work.</summary>
    Fast,

    /// <summary><c>.ci/run</c>, for every change.</summary>
    Gate,

    /// <summary><c>tests/soak.sh</c>, every night.</summary>
    Soak,
}
