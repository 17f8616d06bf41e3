-- Eligible leader replicas (KIP-966) are those that left the in-sync set when it fell below min.insync.replicas. They are valid only while
-- eligible_version equals the row's version, so an older build invalidates them when it increments the version.
--
-- This script records a negative version, so older builds can still use the database. See src/StreamCoord.Grains/Node/Storage/Schema.cs.

ALTER TABLE partition_leadership ADD COLUMN eligible TEXT NOT NULL DEFAULT '';
ALTER TABLE partition_leadership ADD COLUMN eligible_version INTEGER NOT NULL DEFAULT -1;

-- Identifies the PostgreSQL database that a clustered silo's local leadership rows were read from. See
-- src/StreamCoord.Grains/Node/Leadership/KnownLeadership.cs.
CREATE TABLE shared_database
(
    id       INTEGER PRIMARY KEY CHECK (id = 1),
    identity TEXT    NOT NULL
);

INSERT INTO schema_version (version, name) VALUES (-7, 'eligible_replicas');
