namespace StreamCoord.Log;

/// <summary>The logging event ids of this project. Ids are never reused.</summary>
internal static class LogEvents
{
    public const int TornTail = 1001;
    public const int Damage = 1002;
    public const int DiskFailed = 1003;
    public const int MaintenanceFailed = 1004;
    public const int Compacted = 1005;
    public const int Retained = 1006;
    public const int CloseFailed = 1007;
    public const int WriterBroken = 1008;
    public const int WalReplayed = 1009;
    public const int WalDamaged = 1010;
    public const int WalFailed = 1011;
    public const int Shrunk = 1012;
    public const int DiskLevelChanged = 1013;
    public const int DiskStallChanged = 1014;
    public const int Repaired = 1015;
    public const int NotRepaired = 1016;
    public const int KeyIndexFailed = 1017;
    public const int KeyIndexDamaged = 1018;
    public const int RecoveryPointFailed = 1019;
    public const int WalSkipped = 1022;
}
