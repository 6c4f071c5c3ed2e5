// Asks for the survey (damage_surveys.h) of the right part of a segment's file. Loop thread only.
#pragma once

#include "storage/segment/segment_file.h"

namespace walrus::storage {

class DamagedFile {
 public:
  explicit DamagedFile(SegmentFile& segment) : segment_(segment) {}

  /// As DamageSurveys::find(), in the interval of the index that has `offset`, or after the damage at which the segment
  /// ends.
  void find_run(Offset offset, DamageSurveys::Done done);
  /// As Segment::find_past_damage().
  void find_boundary(Offset offset, BoundaryDone done);

 private:
  SegmentFile& segment_;
};

}  // namespace walrus::storage
